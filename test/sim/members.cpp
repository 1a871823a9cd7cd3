#include "fixtures/sim_fixture.hpp"

#include "caf/raft/core/membership.hpp"

#include <doctest/doctest.h>

#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

using namespace caf::raft;
using namespace caf::raft::testing;
using namespace std::chrono_literals;

namespace {

constexpr group_id one{1};

constexpr group_id two{2};

/// Records the reasons of members that fail.
struct failure_log {
  cluster_settings listening(cluster_settings cfg) {
    cfg.events = [this](const run_event& x) {
      if (auto* y = std::get_if<member_failed>(&x.what))
        failures.push_back(y->why);
    };
    return cfg;
  }

  std::vector<std::string> failures;
};

/// A cluster with a leader.
struct changing_cluster : failure_log, members_fixture {
  explicit changing_cluster(cluster_settings cfg)
    : members_fixture(listening(std::move(cfg))) {
    sim.start_all();
    for (auto group : sim.groups())
      elected(sim, group);
  }

  /// A member that does not lead.
  server_id follower(group_id group = one) {
    return server_id{sim.leader(group).value % 3 + 1};
  }

  void write(group_id group = one) {
    auto done = false;
    sim.submit(sim.leader(group), group, request_kind::command,
               to_bytes("put a 1"), 2s,
               [&](const outcome& x) { done = x.code == errc::none; });
    REQUIRE(sim.run_until([&] { return done; }, 10s));
  }
};

} // namespace

TEST_CASE("a copy of a former leader's directory applies no replaced entry") {
  changing_cluster it{cluster_settings{}};
  auto& sim = it.sim;
  it.write();
  auto id = sim.leader(one);
  for (auto other : {id.value % 3 + 1, (id.value + 1) % 3 + 1}) {
    sim.network().cut(id, server_id{other});
    sim.network().cut(server_id{other}, id);
  }
  for (int i = 0; i < 30; ++i)
    sim.submit(id, one, request_kind::command, to_bytes("put a lost"), 2s,
               [](const outcome&) {});
  sim.run_for(10s);
  auto copy = *sim.disk(id).find(one);
  sim.network().mend_all();
  it.write();
  sim.run_for(10s);
  REQUIRE(sim.disk(id).find(one)->log.size() < copy.log.size());
  sim.crash(id, crash_kind::process);
  sim.disk(id).put(one, copy.state, copy.log);
  sim.start(id);
  sim.run_for(30s);
  auto shown = status_at(sim, id);
  CHECK(shown.applied_index <= copy.last_index() - 30);
  CHECK_FALSE(shown.waiting_for.empty());
  CHECK_FALSE(shown.symptoms.is_machine_stuck);
  it.write();
  REQUIRE(sim.run_until([&] { return !it.failures.empty(); }, 10s));
  CHECK(it.failures.front().find("an old copy") != std::string::npos);
}

TEST_CASE("an old copy of a directory is detected, and its member ends") {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    cluster_settings cfg;
    cfg.seed = seed;
    changing_cluster it{cfg};
    auto& sim = it.sim;
    auto id = it.follower();
    it.write();
    sim.run_for(1s);
    auto copy = *sim.disk(id).find(one);
    it.write();
    sim.run_for(1s);
    REQUIRE(sim.disk(id).find(one)->log.size() > copy.log.size());
    sim.crash(id, crash_kind::process);
    sim.disk(id).put(one, copy.state, copy.log);
    sim.start(id);
    REQUIRE(sim.run_until([&] { return !it.failures.empty(); }, 10s));
    CHECK(it.failures.size() == 1);
    CHECK(it.failures.front().find("an old copy of its directory")
          != std::string::npos);
    // Start it without its directory, as the message says.
    if (sim.is_up(id))
      sim.crash(id, crash_kind::process);
    sim.wipe(id);
    sim.start(id);
    CHECK(sim.run_until([&] { return it.votes(id); }, 30s));
  }
}

TEST_CASE("every group readmits a member that lost its directory") {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    cluster_settings cfg;
    cfg.seed = seed;
    cfg.groups = {one, two};
    changing_cluster it{cfg};
    auto& sim = it.sim;
    it.write(one);
    it.write(two);
    server_id id{1 + seed % 3};
    sim.crash(id, crash_kind::power);
    sim.wipe(id);
    sim.start(id);
    CHECK(sim.run_until([&] { return it.votes(id, one) && it.votes(id, two); },
                        60s));
  }
}

TEST_CASE("a readmitted member answers no local read before it has the state "
          "of its group") {
  for (uint64_t seed = 1; seed <= 5; ++seed) {
    CAPTURE(seed);
    size_t answered = 0;
    size_t outdated = 0;
    cluster_settings cfg;
    cfg.seed = seed;
    changing_cluster it{cfg};
    auto& sim = it.sim;
    it.write();
    auto id = it.follower();
    sim.crash(id, crash_kind::power);
    sim.wipe(id);
    sim.start(id);
    auto read = [&] {
      sim.submit(id, one, request_kind::local_query, to_bytes("get a"), 1s,
                 [&](const outcome& x) {
                   answered += x.code == errc::none;
                   outdated += x.code == errc::none
                               && !as_text(x.answer).starts_with("ok 1");
                 });
    };
    for (int i = 0; i < 3000 && !it.votes(id); ++i) {
      read();
      sim.run_for(10ms);
    }
    CHECK(it.votes(id));
    read();
    sim.run_for(2s);
    CHECK(answered > 0);
    CHECK(outdated == 0);
  }
}

TEST_CASE("a removed learner learns of it even if the leader crashes at once") {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    cluster_settings cfg;
    cfg.seed = seed;
    changing_cluster it{cfg};
    auto& sim = it.sim;
    it.write();
    server_id four{4};
    sim.add_member(four);
    sim.start(four);
    change add{.kind = change_kind::add,
               .members = {{four, sim_cluster::address(four), false}}};
    REQUIRE(change_at(it.sim, it.follower(), add) == errc::none);
    REQUIRE(sim.run_until(
      [&] { return sim.view(four).commit_index > index_t{}; }, 10s));
    auto leader = sim.leader();
    auto done = false;
    sim.change(leader, one, {change_kind::remove, {{four, ""}}, {}, false},
               false, 5s, [&](const members_changed&) { done = true; });
    REQUIRE(sim.run_until([&] { return done; }, 5s));
    sim.crash(leader, crash_kind::process);
    CHECK(sim.run_until([&] { return sim.has_ended(four); }, 20s));
  }
}

TEST_CASE("a learner that is cut off forgets its leader, and finds it again") {
  changing_cluster it{{}};
  auto& sim = it.sim;
  it.write();
  auto learner = it.follower();
  auto leader = sim.leader();
  REQUIRE(change_at(sim, leader, {change_kind::demote, {{learner, ""}}})
          == errc::none);
  sim.run_for(10s);
  auto term = sim.view(learner).term;
  REQUIRE(sim.view(learner).leader == leader);
  sim.network().cut(leader, learner);
  sim.run_for(10s);
  CHECK(sim.view(learner).leader == server_id{});
  CHECK(sim.view(learner).term == term);
  sim.network().mend(leader, learner);
  CHECK(sim.run_until([&] { return sim.view(learner).leader == leader; }, 20s));
}

TEST_CASE(
  "each change is answered once even if the leader changes all the time") {
  cluster_settings cfg;
  cfg.seed = 3;
  changing_cluster it{cfg};
  auto& sim = it.sim;
  size_t answers = 0;
  size_t asked = 0;
  server_id four{4};
  sim.add_member(four);
  sim.start(four);
  for (int round = 0; round < 40; ++round) {
    auto kind = round % 2 == 0 ? change_kind::add : change_kind::demote;
    for (uint64_t at = 1; at <= 3; ++at) {
      if (!sim.is_up(server_id{at}))
        continue;
      ++asked;
      sim.change(server_id{at}, one,
                 {kind, {{four, sim_cluster::address(four)}}, {}, false},
                 round % 3 == 0, 3s,
                 [&](const members_changed&) { ++answers; });
    }
    sim.run_for(200ms);
    auto leader = sim.leader();
    if (leader && round % 4 == 1) {
      sim.crash(leader, crash_kind::process);
      sim.start(leader);
    } else if (leader && round % 4 == 3) {
      sim.transfer(leader, one, {}, 2s, [](const outcome&) {});
    }
  }
  CHECK(sim.run_until([&] { return answers == asked; }, 20s));
  sim.run_for(5s);
  CHECK(answers == asked);
  CHECK(sim.open_requests() == 0);
}
