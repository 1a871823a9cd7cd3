#include "fixtures/sim_fixture.hpp"

#include <doctest/doctest.h>

#include <chrono>
#include <utility>
#include <variant>

using namespace caf::raft;
using namespace caf::raft::testing;
using namespace std::chrono_literals;

namespace {

constexpr server_id preferred{3};

/// Member 3 has a priority, and is down. Another one leads.
struct with_priority {
  explicit with_priority(cluster_settings cfg = {})
    : sim(counted(std::move(cfg))) {
    sim.set_settings(preferred, [this] {
      auto result = sim.usual_settings();
      result.priority = 7;
      return result;
    }());
    for (auto id : sim.ids())
      if (id != preferred)
        sim.start(id);
    elected(sim);
  }

  cluster_settings counted(cluster_settings cfg) {
    cfg.events = [this](const run_event& x) {
      auto* sent = std::get_if<message_sent>(&x.what);
      if (sent != nullptr && std::holds_alternative<timeout_now>(sent->body))
        ++transfers;
    };
    return cfg;
  }

  bool preferred_leads_within(timespan limit) {
    return sim.run_until([&] { return sim.leader() == preferred; }, limit);
  }

  /// Writes ten times a second, and checks that nothing waits and nobody else leads.
  void stay_available(timespan duration) {
    auto leader = sim.leader();
    for (auto end = sim.now() + duration; sim.now() < end; sim.run_for(100ms))
      REQUIRE(outcome_at(sim, leader, request_kind::command,
                         to_bytes("put a v"), 100ms)
                .code
              == errc::none);
    CHECK(sim.leader() == leader);
    CHECK(transfers == 0);
  }

  size_t transfers = 0;
  sim_cluster sim;
};

} // namespace

TEST_CASE("the member with the highest priority comes to lead, and stays") {
  with_priority it;
  it.sim.start(preferred);
  it.stay_available(4s);
  CHECK(status_at(it.sim, preferred).priority == 7);
  CHECK(status_at(it.sim, it.sim.leader()).peers.back().priority == 7);
  CHECK(it.preferred_leads_within(3s));
  it.sim.run_for(100s);
  CHECK(it.sim.leader() == preferred);
  CHECK(it.transfers == 1);
}

TEST_CASE("a member that is not fit to lead gets nothing for its priority") {
  with_priority it;
  auto& sim = it.sim;
  sim.start(preferred);
  sim.run_for(2s);
  SUBCASE("it is down") {
    sim.crash(preferred, crash_kind::power);
    it.stay_available(15s);
    sim.start(preferred);
  }
  SUBCASE("its disk is slow") {
    sim.slow_disk(preferred, 700ms);
    it.stay_available(15s);
    sim.slow_disk(preferred, {});
  }
  SUBCASE("its disk is full, although it has the whole log") {
    // It notices that after the next write, which still fits.
    sim.fill_disk(preferred, 1 << 20);
    it.stay_available(1ms);
    sim.run_for(15s);
    auto leader = status_at(sim, sim.leader());
    CHECK(leader.peers.back().match_index == leader.last_index);
    CHECK(it.transfers == 0);
    sim.clear_disk(preferred);
  }
  SUBCASE("it restarts in a loop") {
    for (auto i = 0; i < 5; ++i) {
      sim.crash(preferred, crash_kind::process);
      sim.start(preferred);
      it.stay_available(4s);
    }
  }
  CHECK(it.preferred_leads_within(20s));
}

TEST_CASE(
  "a member whose state machine is behind gets nothing for its priority") {
  cluster_settings cfg;
  cfg.group.recent_log_bytes = 0;
  cfg.group.snapshot_entries = 0;
  with_priority it{cfg};
  it.sim.start(preferred);
  it.stay_available(3s);
  it.sim.crash(preferred, crash_kind::process);
  it.sim.start(preferred);
  it.sim.stall_reader(preferred);
  it.stay_available(15s);
  it.sim.release_reader(preferred);
  CHECK(it.preferred_leads_within(10s));
}

TEST_CASE(
  "a member that reaches only the leader gets nothing for its priority") {
  cluster_settings cfg;
  cfg.members = 5;
  with_priority it{cfg};
  for (auto id : it.sim.ids())
    if (id != preferred && id != it.sim.leader()) {
      it.sim.network().cut(id, preferred);
      it.sim.network().cut(preferred, id);
    }
  it.sim.start(preferred);
  it.stay_available(15s);
}

TEST_CASE("a member that crashes whenever it leads costs few elections") {
  with_priority it;
  it.sim.start(preferred);
  auto end = it.sim.now() + 300s;
  while (it.preferred_leads_within(end - it.sim.now())) {
    it.sim.crash(preferred, crash_kind::process);
    it.sim.run_until([&] { return bool{it.sim.leader()}; }, 10s);
    it.sim.start(preferred);
  }
  // Each of the other two waits for 5, 10, 20, 40 and 80 s.
  CHECK(it.transfers >= 5);
  CHECK(it.transfers <= 10);
}

TEST_CASE("the transfer of an operator holds for a minute") {
  with_priority it;
  it.sim.start(preferred);
  REQUIRE(it.preferred_leads_within(10s));
  auto other = server_id{1};
  it.sim.run_for(1s);
  it.sim.transfer(preferred, group_id{1}, other, 5s,
                  [](const outcome&) { /* nop */ });
  REQUIRE(it.sim.run_until([&] { return it.sim.leader() == other; }, 1s));
  CHECK_FALSE(it.preferred_leads_within(59s));
  CHECK(it.preferred_leads_within(2s));
}
