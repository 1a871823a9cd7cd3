// Whole clusters of kvnode's store under faults (docs/internals/testing.md).

#include "caf/raft/testing/same_everywhere.hpp"
#include "caf/raft/testing/swarm_faults.hpp"
#include "seeds.hpp"
#include "store/support/store_clients.hpp"
#include "store/support/watch_client.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <deque>
#include <string>
#include <utility>

using namespace kvnode;
using namespace kvnode::testing;
using namespace std::chrono_literals;

namespace {

history_limits limits_of(uint64_t seed) {
  if (seed % 4 == 0)
    return {.bytes = 4000};
  return {.age = (1 + seed % 5) * 1s};
}

/// Gives each hub a turn when it has asked for one, and only then.
void turn_hubs(store_cluster& cluster) {
  auto& sim = cluster.sim;
  for (auto id : sim.ids())
    if (auto x = cluster.process(id);
        x && !sim.is_paused(id) && x->next_turn <= sim.now()) {
      x->next_turn = raft::time_point::max();
      auto wanted = x->hub.turn(sim.now());
      if (wanted > sim.now() && wanted != raft::time_point::max())
        ++cluster.seen["crowd of watches rests"];
      x->next_turn = std::min(x->next_turn, wanted);
    }
}

/// Checks a cluster that has been left alone for a while.
void check_rest(store_cluster& cluster, history_limits limits,
                const std::vector<raft::server_id>& members) {
  CHECK(cluster.truth.leases() == 0);
  // This compares the snapshots, too.
  auto answer = same_everywhere(cluster.sim, only_group,
                                encode_request(describe_store{}), members);
  auto store = result_in(answer);
  CHECK(store.history_bytes <= 2 * limits.bytes);
  if (limits.age < least_history_age)
    CHECK(store.compacted >= store.revision);
  for (auto id : members)
    CHECK(std::count_if(store.members.begin(), store.members.end(),
                        [&](auto& x) {
                          return x.id == id
                                 && x.client_urls == cluster.process(id)->urls;
                        })
          == 1);
}

void run(uint64_t seed, tally& seen) {
  auto limits = limits_of(seed);
  store_cluster cluster{seed, limits, seen};
  auto& sim = cluster.sim;
  sim.start_all();
  REQUIRE(sim.run_until([&] { return !!cluster.truth.newest(); }, 10s));
  // Let the others switch, too.
  sim.run_for(1s);
  // The rest of a crowd is to last several turns.
  auto crowd = seed % 4 == 1 ? 120 : 0;
  cluster.repeat(crowd > 0 ? 1ms : 40ms, [&] {
    turn_hubs(cluster);
    return true;
  });
  std::deque<watch_client> watches;
  for (auto [key, end] : {std::pair{"a", "z"},
                          {"account/", "account0"},
                          {"account/", "account0"},
                          {"account/1", ""},
                          {"leased/", "leased0"},
                          {"leased/shared", "plain/2"}})
    watches.emplace_back(cluster, watches.size(), key, end);
  for (auto i = 0; i < crowd; ++i)
    watches.emplace_back(cluster, watches.size(), "account/2", "");
  store_clients clients{cluster};
  clients.start();
  raft::testing::swarm_faults faults{sim, survivable_faults(seed)};
  faults.start();
  sim.run_for(30s);
  faults.stop();
  sim.run_for(5s);
  clients.stop();
  for (auto& x : watches)
    x.calm_down();
  sim.run_for(20s);
  seen["fault"] += faults.count();
  check_rest(cluster, limits, faults.sound());
  for (auto& x : watches)
    CHECK(x.has_all_changes());
}

} // namespace

TEST_CASE("transactions, watches, leases and history keep their promises") {
  seed_range seeds{"store", 8};
  tally seen;
  seeds.run([&](uint64_t seed) { run(seed, seen); });
  MESSAGE(summary_of(seen));
  if (!seeds.is_representative())
    return;
  for (std::string what : {"fault",
                           "transfer done",
                           "transfer in conflict",
                           "transfer refused",
                           "range in the past",
                           "range compacted",
                           "revision watched",
                           "watch goes on at another member",
                           "watch begins ahead of its member",
                           "watch compacted",
                           "crowd of watches rests",
                           "progress beyond the last event",
                           "snapshot loaded beside a watch",
                           "start from a checkpoint",
                           "command waits for the disk",
                           "query waits for the disk",
                           "file of values cleaned",
                           "write of values torn",
                           "lease renewed",
                           "lease revoked",
                           "lease expired with several keys",
                           "expiry after a renewal",
                           "expiry in a later term",
                           "compaction by age",
                           "compaction by size",
                           "compaction by a client"})
    CHECK_MESSAGE(seen[what] > 0, "never seen: ", what);
}

TEST_CASE("an idle cluster without leases adds no entries") {
  tally seen;
  store_cluster cluster{1, {}, seen};
  auto& sim = cluster.sim;
  sim.start_all();
  sim.run_for(5s);
  auto before = sim.rules().committed_entries(only_group);
  sim.run_for(11min);
  CHECK(sim.rules().committed_entries(only_group) == before);
}

TEST_CASE("an outage does not age the history") {
  tally seen;
  store_cluster cluster{1, {.age = 60s}, seen};
  auto& sim = cluster.sim;
  sim.start_all();
  sim.run_for(5s);
  cluster.ask(sim.leader(), transaction{.success = {put_key{"a", "1"}}});
  cluster.ask(sim.leader(), transaction{.success = {put_key{"a", "2"}}});
  sim.run_for(5s);
  SUBCASE("without a leader") {
    for (auto from : sim.ids())
      for (auto to : sim.ids())
        if (from != to)
          sim.network().cut(from, to);
    sim.run_for(100s);
    sim.network().mend_all();
  }
  SUBCASE("of all processes") {
    for (auto id : sim.ids())
      sim.pause(id);
    sim.run_for(100s);
    for (auto id : sim.ids())
      sim.resume(id);
  }
  sim.run_for(40s);
  CHECK(seen["compaction by age"] == 0);
  sim.run_for(30s);
  CHECK(seen["compaction by age"] > 0);
}

TEST_CASE("after an election, all members report the same time left") {
  tally seen;
  store_cluster cluster{1, {}, seen};
  auto& sim = cluster.sim;
  sim.start_all();
  sim.run_for(5s);
  cluster.ask(sim.leader(), grant_lease{7, 100});
  sim.run_for(60s);
  raft::server_id next{sim.leader().value % 3 + 1};
  sim.transfer(sim.leader(), only_group, next, 2s, [](auto&) {});
  sim.run_for(10500ms);
  std::vector<int64_t> left;
  for (auto id : sim.ids())
    cluster.ask(id, describe_lease{7}, [&](const store_result& x) {
      left.push_back(x.leases.at(0).seconds_left);
    });
  sim.run_for(1s);
  CHECK(left == std::vector<int64_t>{89, 89, 89});
}

TEST_CASE("many leases end together, in time") {
  tally seen;
  store_cluster cluster{1, {}, seen};
  cluster.sim.start_all();
  cluster.sim.run_for(5s);
  for (lease_id id = 1; id <= 300; ++id)
    cluster.ask(cluster.any_member(), grant_lease{id, 2});
  cluster.sim.run_for(1900ms);
  CHECK(cluster.truth.leases() == 300);
  cluster.sim.run_for(400ms);
  CHECK(cluster.truth.leases() == 0);
}
