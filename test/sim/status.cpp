// What the status of a member counts.

#include "fixtures/sim_fixture.hpp"

#include <doctest/doctest.h>

#include <optional>

using namespace caf::raft;
using namespace caf::raft::testing;
using namespace std::chrono_literals;

namespace {

constexpr group_id group{1};

struct fixture {
  sim_cluster sim{seeded(5)};
  server_id leader = start_and_elect(sim);
  server_id follower = leader == server_id{1} ? server_id{2} : server_id{1};

  fixture() {
    sim.run_for(1s);
  }

  void put(server_id at) {
    auto answer = outcome_at(sim, at, request_kind::command,
                             to_bytes("put a 1"), 5s);
    REQUIRE(answer.code == errc::none);
  }
};

} // namespace

TEST_CASE("each term with a leader counts as a change of the leader") {
  fixture it;
  auto before = status_at(it.sim, it.follower);
  CHECK(before.leader_changes >= 1);
  CHECK(before.leader_changes <= before.term.value);
  it.sim.transfer(it.leader, group, it.follower, 5s, [](const outcome&) {});
  REQUIRE(
    it.sim.run_until([&] { return it.sim.leader(group) == it.follower; }, 5s));
  it.sim.run_for(1s);
  auto after = status_at(it.sim, it.follower);
  CHECK(after.leader_changes > before.leader_changes);
  CHECK(after.leader_changes - before.leader_changes
        <= after.term - before.term);
}

TEST_CASE("a leader that is found again after a pre-vote is no change") {
  fixture it;
  auto before = status_at(it.sim, it.follower);
  it.sim.network().cut(it.leader, it.follower);
  auto role = [&] { return it.sim.view(it.follower, group).role; };
  REQUIRE(
    it.sim.run_until([&] { return role() == role_name::pre_candidate; }, 5s));
  it.sim.network().mend(it.leader, it.follower);
  REQUIRE(it.sim.run_until(
    [&] { return it.sim.view(it.follower, group).leader == it.leader; }, 10s));
  auto after = status_at(it.sim, it.follower);
  CHECK(after.term == before.term);
  CHECK(after.leader_changes == before.leader_changes);
}

TEST_CASE("the status describes the newest snapshot") {
  fixture it;
  CHECK(status_at(it.sim, it.follower).snapshot.taken == 0);
  CHECK_FALSE(status_at(it.sim, it.follower).snapshot.age.has_value());
  it.put(it.follower);
  std::optional<errc> answer;
  it.sim.snapshot(it.follower, group, 5s,
                  [&](const outcome& x) { answer = x.code; });
  REQUIRE(it.sim.run_until([&] { return answer.has_value(); }, 6s));
  REQUIRE(*answer == errc::none);
  it.sim.run_for(2s);
  auto now = status_at(it.sim, it.follower);
  CHECK(now.snapshot.taken == 1);
  CHECK(now.snapshot.failed == 0);
  CHECK(now.snapshot.size > 0);
  REQUIRE(now.snapshot.age.has_value());
  // The clock of this member may be slow.
  CHECK(*now.snapshot.age > 1900ms);
  CHECK(*now.snapshot.age < 4s);
  REQUIRE(now.snapshot.last_duration.has_value());
  CHECK(*now.snapshot.last_duration < 5s);
}

TEST_CASE("the status counts requests that are not answered") {
  fixture it;
  CHECK(status_at(it.sim, it.follower).open_requests == 0);
  CHECK(status_at(it.sim, it.follower).open_bytes == 0);
  for (auto id : it.sim.ids())
    if (id != it.follower)
      it.sim.crash(id, crash_kind::process);
  // Until the member has noticed that, it forwards requests.
  it.sim.run_for(1s);
  size_t answered = 0;
  for (int i = 0; i < 3; ++i)
    it.sim.submit(it.follower, group, request_kind::command,
                  to_bytes("put a 1"), 2s, [&](const outcome&) { ++answered; });
  it.sim.run_for(100ms);
  auto now = status_at(it.sim, it.follower);
  CHECK(now.open_requests == 3);
  CHECK(now.open_bytes == 3 * to_bytes("put a 1").size());
  REQUIRE(it.sim.run_until([&] { return answered == 3; }, 5s));
  CHECK(status_at(it.sim, it.follower).open_requests == 0);
  CHECK(status_at(it.sim, it.follower).open_bytes == 0);
}

TEST_CASE("the status counts the bytes and the failures of each connection") {
  sim_cluster sim{seeded(1)};
  auto leader = start_and_elect(sim);
  auto traffic = [&](server_id at, server_id with) {
    std::vector<connection_status> all;
    sim.ask_status(
      at, group_id{1}, [&](const status& x) { all = x.symptoms.connections; },
      true);
    sim.run_for(1ms);
    auto i = std::ranges::find(all, with, &connection_status::id);
    REQUIRE(i != all.end());
    return i->traffic;
  };
  server_id other{leader.value % 3 + 1};
  auto before = traffic(leader, other);
  outcome_at(sim, leader, request_kind::command,
             to_bytes("put a " + std::string(50'000, 'x')), 1s);
  sim.run_for(1s);
  CHECK(traffic(leader, other).sent_bytes > 50'000);
  CHECK(traffic(other, leader).received_bytes > 50'000);
  CHECK(traffic(other, leader).sent_bytes < 50'000);
  CHECK(traffic(leader, other).failures == before.failures);
  sim.crash(other, crash_kind::process);
  sim.run_for(10s);
  CHECK(traffic(leader, other).failures > before.failures + 2);
}

TEST_CASE("a member has trouble while it cannot store the leader's snapshot") {
  auto cfg = seeded(1);
  cfg.group.snapshot_keep_entries = 0;
  sim_cluster sim{cfg};
  server_id late{start_and_elect(sim).value % 3 + 1};
  sim.crash(late, crash_kind::process);
  sim.run_for(3s);
  // Each leader writes an entry.
  for (auto i = 0; i < 3; ++i) {
    sim.transfer(elected(sim), group_id{1}, {}, 2s, [](auto&) {});
    sim.run_for(2s);
  }
  sim.snapshot(elected(sim), group_id{1}, 2s, [](auto&) {});
  sim.run_for(3s);
  sim.disk(late).snapshots().fill();
  sim.start(late);
  sim.run_for(3s);
  CHECK(status_at(sim, late).trouble.starts_with("the snapshot that"));
  sim.clear_disk(late);
  sim.run_for(15s);
  CHECK(status_at(sim, late).trouble == "");
}
