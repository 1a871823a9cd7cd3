// `while_leading` in simulated clusters. An invariant checks that the work of
// two leaders never overlaps.

#include "caf/raft/testing/swarm/swarm_applications.hpp"
#include "caf/raft/testing/swarm_faults.hpp"

#include <doctest/doctest.h>

#include <utility>

using namespace caf::raft;
using namespace caf::raft::testing;
using namespace std::chrono_literals;

namespace {

constexpr group_id one{1};

/// A cluster in which the leader works.
struct workplace {
  explicit workplace(cluster_settings cfg) : sim{with_work(std::move(cfg))} {
    applications.begin(sim);
    sim.start_all();
  }

  static application_plan only_work() {
    application_plan result;
    result.leader_works = true;
    return result;
  }

  cluster_settings with_work(cluster_settings cfg) {
    cfg.application = applications.starter();
    return cfg;
  }

  /// Who worked last.
  server_id at() const {
    return applications.seen().worker;
  }

  /// Whether somebody works within this time, from now on.
  bool is_working(timespan limit) {
    auto& seen = applications.seen();
    auto before = seen.steps;
    return sim.run_until([&] { return seen.steps > before; }, limit);
  }

  /// Holds back what the others send to this member.
  void deafen(server_id id) {
    for (auto other : sim.ids())
      if (other != id)
        sim.network().cut(other, id);
  }

  swarm_applications applications{only_work(), 1};
  sim_cluster sim;
};

} // namespace

TEST_CASE("an actor works at the leader, and stops with it") {
  workplace it{cluster_settings{}};
  REQUIRE(it.is_working(10s));
  auto first = it.sim.leader();
  CHECK(it.at() == first);
  SUBCASE("its member is stopped") {
    it.sim.shut_down(first, 5s, [] {});
  }
  SUBCASE("its member crashes") {
    it.sim.crash(first, crash_kind::process);
  }
  SUBCASE("the group ends at its member, whose process goes on") {
    auto has_ended = false;
    it.sim.stop(first, one, 5s, [&] { has_ended = true; });
    REQUIRE(it.sim.run_until([&] { return has_ended; }, 10s));
    it.sim.settle();
  }
  REQUIRE(it.sim.run_until([&] { return it.at() != first; }, 10s));
  CHECK(it.at() == it.sim.leader());
}

TEST_CASE("after a transfer of leadership, the work waits for the end of a "
          "previous leader that does not hear of it") {
  workplace it{cluster_settings{}};
  REQUIRE(it.is_working(10s));
  auto first = it.at();
  server_id next{first.value % 3 + 1};
  it.sim.transfer(first, one, next, 5s, [](const outcome&) {});
  auto campaigns = [&] {
    return it.sim.view(next).role == role_name::candidate;
  };
  REQUIRE(it.sim.run_until(campaigns, 5s));
  it.deafen(first);
  REQUIRE(it.sim.run_until([&] { return it.sim.leader() == next; }, 500ms));
  // The previous leader still works.
  REQUIRE(it.is_working(10ms));
  CHECK(it.at() == first);
  REQUIRE(it.sim.run_until([&] { return it.at() == next; }, 10s));
  it.sim.run_for(5s);
  CHECK(it.at() == next);
}

TEST_CASE("a leader without a quorum stops its work, even if it leads on") {
  cluster_settings cfg;
  cfg.group.check_quorum = false;
  workplace it{cfg};
  REQUIRE(it.is_working(10s));
  auto first = it.at();
  it.deafen(first);
  for (auto id : it.sim.ids())
    if (id != first)
      it.sim.network().cut(first, id);
  REQUIRE(it.sim.run_until([&] { return it.at() != first; }, 10s));
  CHECK(it.sim.view(first).role == role_name::leader);
  it.sim.run_for(5s);
}

TEST_CASE("the work of two leaders never overlaps, whatever goes wrong") {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    cluster_settings cfg;
    cfg.members = 3 + seed % 3;
    cfg.seed = seed;
    cfg.group.check_quorum = seed % 2 == 0;
    workplace it{cfg};
    auto plan = draw_plan(seed).faults;
    // Work does not stop in a process that is suspended, or whose clock is
    // wrong.
    plan.kinds = {fault_kind::crash,       fault_kind::power,
                  fault_kind::transfer,    fault_kind::isolate,
                  fault_kind::one_way_cut, fault_kind::two_way_cut,
                  fault_kind::split,       fault_kind::bridge,
                  fault_kind::slow_link,   fault_kind::break_connection,
                  fault_kind::stall_disk,  fault_kind::slow_disk,
                  fault_kind::stop,        fault_kind::rolling_restart};
    swarm_faults faults{it.sim, plan};
    faults.start();
    it.sim.run_for(20s);
    faults.stop();
    CHECK(it.is_working(20s));
  }
}
