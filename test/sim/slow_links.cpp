// Slow links: everything is still sent only once.

#include "caf/raft/core/messages.hpp"
#include "fixtures/sim_fixture.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <map>
#include <string>
#include <vector>

using namespace caf::raft;
using namespace caf::raft::testing;
using namespace std::chrono_literals;

namespace {

constexpr group_id group{1};

struct slow_cluster : sim_cluster {
  server_id leader;
  /// A member that does not lead.
  server_id follower;
  size_t done = 0;

  explicit slow_cluster(cluster_settings cfg = seeded(7)) : sim_cluster(cfg) {
    leader = start_and_elect(*this);
    follower = ids()[leader == ids()[0] ? 1 : 0];
    run_for(1s);
  }

  void put(server_id at, const std::string& key, size_t size) {
    submit(at, group, request_kind::command,
           to_bytes("put " + key + " " + std::string(size, 'x')), 60s,
           [this](const outcome& x) { done += x.code == errc::none; });
  }

  bool has_all(server_id id) const {
    return view(id, group).commit_index == view(leader, group).commit_index;
  }

  void expect_the_same_leader(term_t term) const {
    CHECK(sim_cluster::leader(group) == leader);
    CHECK(view(leader, group).term == term);
  }
};

} // namespace

TEST_CASE("entries that queue for a long time are sent once") {
  slow_cluster sim;
  auto term = sim.view(sim.leader, group).term;
  // Each entry takes a third of a second, all of them ten election timeouts.
  // The other follower has a fast link, so they are committed and sent long
  // before they arrive.
  sim.network().limit_rate(sim.leader, sim.follower, 192 << 10);
  constexpr size_t count = 32;
  constexpr size_t size = 64 << 10;
  auto before = sim.network().bytes_carried(sim.leader, sim.follower);
  for (size_t i = 0; i < count; ++i)
    sim.put(sim.leader, "k", size);
  CHECK(sim.run_until([&] { return sim.done == count; }, 1s));
  CHECK(sim.run_until([&] { return sim.has_all(sim.follower); }, 12s));
  sim.run_for(2s);
  auto carried = sim.network().bytes_carried(sim.leader, sim.follower) - before;
  CHECK(carried >= count * size);
  CHECK(carried < count * size * 11 / 10);
  sim.expect_the_same_leader(term);
}

TEST_CASE("entries that a disk stores slowly are sent once") {
  slow_cluster sim;
  auto term = sim.view(sim.leader, group).term;
  sim.slow_disk(sim.follower, 1500ms);
  constexpr size_t count = 40;
  constexpr size_t size = 64 << 10;
  auto before = sim.network().bytes_carried(sim.leader, sim.follower);
  for (size_t i = 0; i < count; ++i) {
    sim.put(sim.leader, "k", size);
    sim.run_for(500ms);
  }
  CHECK(sim.run_until([&] { return sim.has_all(sim.follower); }, 12s));
  auto carried = sim.network().bytes_carried(sim.leader, sim.follower) - before;
  CHECK(carried >= count * size);
  // Some are sent again before the leader knows how slow the disk is.
  CHECK(carried < count * size * 12 / 10);
  sim.expect_the_same_leader(term);
}

TEST_CASE(
  "a message that takes longer than an election timeout deposes no leader") {
  slow_cluster sim;
  auto term = sim.view(sim.leader, group).term;
  sim.network().conditions().bytes_per_second = 256 << 10;
  sim.put(sim.leader, "k", 1 << 20);
  CHECK(sim.run_until([&] { return sim.done == 1; }, 5s));
  // To the leader, and back.
  sim.put(sim.follower, "k", 1 << 20);
  CHECK(sim.run_until([&] { return sim.done == 2; }, 10s));
  sim.run_for(5s);
  sim.expect_the_same_leader(term);
}

TEST_CASE(
  "a command that waited for a leader does not cost it the leadership") {
  slow_cluster sim;
  sim.network().conditions().bytes_per_second = 256 << 10;
  auto absent = sim.leader;
  for (auto id : sim.ids())
    sim.crash(id, crash_kind::process);
  // Whichever of the two leads, the other one forwards a message of four seconds.
  for (auto id : sim.ids())
    if (id != absent) {
      sim.start(id);
      sim.put(id, "k", 1 << 20);
    }
  auto next = [&] { return sim.sim_cluster::leader(group); };
  REQUIRE(sim.run_until([&] { return bool{next()}; }, 10s));
  sim.leader = next();
  auto term = sim.view(sim.leader, group).term;
  CHECK(sim.run_until([&] { return sim.done == 2; }, 20s));
  sim.expect_the_same_leader(term);
}

TEST_CASE("chunks that take longer than an election timeout are sent once") {
  auto cfg = seeded(7);
  cfg.group.snapshot_entries = 20;
  cfg.group.snapshot_keep_entries = 0;
  slow_cluster sim{cfg};
  sim.crash(sim.follower, crash_kind::process);
  constexpr size_t count = 25;
  constexpr size_t size = 64 << 10;
  for (size_t i = 0; i < count; ++i) {
    sim.put(sim.leader, "k" + std::to_string(i), size);
    sim.run_for(100ms);
  }
  REQUIRE(sim.done == count);
  REQUIRE(sim.disk(sim.leader).find(group)->base.index > index_t{10});
  // A chunk takes almost two seconds.
  sim.network().limit_rate(sim.leader, sim.follower, 140 << 10);
  auto before = sim.network().bytes_carried(sim.leader, sim.follower);
  sim.start(sim.follower);
  CHECK(sim.run_until([&] { return sim.has_all(sim.follower); }, 20s));
  auto carried = sim.network().bytes_carried(sim.leader, sim.follower) - before;
  CHECK(carried >= count * size);
  CHECK(carried < count * size * 12 / 10);
}

TEST_CASE("a suspended leader is replaced after an election timeout") {
  slow_cluster sim;
  auto term = sim.view(sim.leader, group).term;
  sim.network().conditions().bytes_per_second = 256 << 10;
  constexpr size_t count = 32;
  for (size_t i = 0; i < count; ++i)
    sim.put(sim.leader, "k", 256 << 10);
  sim.run_for(10s);
  sim.expect_the_same_leader(term);
  CHECK(sim.network().time_to_deliver() > 4s);
  sim.pause(sim.leader);
  auto is_replaced = [&] {
    auto next = sim.sim_cluster::leader(group);
    return next && next != sim.leader;
  };
  CHECK(sim.run_until(is_replaced, 2 * settings{}.election_timeout + 200ms));
}

TEST_CASE("at 100 KB/s heartbeats and votes pass the endless data of a group") {
  constexpr group_id other{2};
  size_t size = 0;
  SUBCASE("of commands with 16 KiB") {
    size = 16 << 10;
  }
  SUBCASE("of commands with 1 MiB") {
    size = 1 << 20;
  }
  auto cfg = seeded(size);
  cfg.groups = {group, other};
  cfg.network.min_latency = cfg.network.max_latency = 10ms;
  cfg.network.bytes_per_second = 100'000;
  // The times from sending to arrival, on the links of the busy leader.
  std::map<uint64_t, std::pair<timespan, std::vector<timespan>*>> underway;
  std::vector<timespan> heartbeats;
  std::vector<timespan> votes;
  server_id busy;
  cfg.events = [&](const run_event& x) {
    if (auto* sent = std::get_if<message_sent>(&x.what);
        sent && sent->from == busy) {
      if (core::is_one_of<heartbeat>(sent->body))
        underway[sent->number] = {x.when, &heartbeats};
      if (core::is_one_of<request_vote, vote_result>(sent->body))
        underway[sent->number] = {x.when, &votes};
    } else if (auto* last = std::get_if<message_arrived>(&x.what)) {
      if (auto found = underway.extract(last->number))
        found.mapped().second->push_back(x.when - found.mapped().first);
    }
  };
  slow_cluster sim{cfg};
  auto term = sim.view(sim.leader, group).term;
  auto lead_other = [&](server_id to) {
    sim.transfer(to, other, to, 5s, [](const outcome&) {});
    return sim.run_until([&] { return sim.sim_cluster::leader(other) == to; },
                         1s);
  };
  elected(sim, other);
  REQUIRE(lead_other(sim.follower));
  busy = sim.leader;
  auto before = sim.network().bytes_carried(busy, sim.follower);
  // Beside node heartbeats, a busy group sends one round in each election timeout.
  for (int i = 0; i < 30; ++i) {
    for (size_t total = 0; total < 1 << 20; total += size)
      sim.put(busy, "k", size);
    sim.run_for(9s);
  }
  CHECK(sim.network().bytes_carried(busy, sim.follower) - before > 26'000'000);
  std::ranges::sort(heartbeats);
  REQUIRE(heartbeats.size() > 500);
  auto nearly_all = heartbeats[heartbeats.size() * 99 / 100];
  MESSAGE("a heartbeat takes ", heartbeats[heartbeats.size() / 2] / 1ms,
          " ms (median), ", nearly_all / 1ms, " ms (99 %), way included");
  CHECK(nearly_all <= 60ms);
  CHECK(lead_other(busy));
  sim.run_for(100ms);
  REQUIRE(votes.size() >= 2);
  CHECK(std::ranges::max(votes) <= 60ms);
  CHECK(sim.network().time_to_deliver() > 1s);
  sim.expect_the_same_leader(term);
}
