// Users of kvnode under faults, through its real fronts (docs/internals/testing.md).

#include "caf/raft/testing/swarm_faults.hpp"
#include "seeds.hpp"
#include "store/support/backup_client.hpp"
#include "store/support/front_clients.hpp"
#include "store/support/incidents.hpp"
#include "store/support/rotting_disks.hpp"

#include <doctest/doctest.h>

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

using namespace kvnode;
using namespace kvnode::testing;
using namespace std::chrono_literals;

namespace {

using client_list = std::vector<std::unique_ptr<front_client>>;

client_list clients_of(store_cluster& cluster, sim_fronts& fronts) {
  client_list result;
  result.push_back(make_lister(cluster, fronts));
  for (auto i = 0; i < 2; ++i)
    result.push_back(make_writer(cluster, fronts));
  for (lease_id i = 1; i <= 3; ++i)
    result.push_back(make_contender(cluster, fronts, i * 1'000'000));
  result.push_back(make_tenants(cluster, fronts, 4'000'000));
  for (auto* prefix : {"keys/", "keys/", "keys/", "k", "keys/1", "lock/"})
    result.push_back(make_watcher(cluster, fronts, prefix));
  result.push_back(make_event_reader(cluster, fronts));
  result.push_back(make_prober(cluster, fronts));
  return result;
}

void run(uint64_t seed, tally& total) {
  // Not the remainder alone, which also chooses the members and the budget.
  auto last_fault
    = static_cast<incident>((seed + (seed - 1) / 18) % number_of_incidents);
  comparing_cluster members{
    seed, 3s, {.age = (1 + seed % 5) * 1s}, options_for(last_fault)};
  auto& cluster = members.cluster;
  auto& sim = cluster.sim;
  cluster.page_bytes = 4096;
  take_backups(cluster, 6s);
  sim_fronts fronts{cluster,
                    seed % 2 == 0 ? size_t{16} << 10 : size_t{16} << 20};
  auto clients = clients_of(cluster, fronts);
  auto quiet = make_watcher(cluster, fronts, "never written/");
  cluster.repeat(10ms, [&] {
    fronts.turn();
    quiet->turn();
    for (auto& x : clients)
      x->turn();
    return true;
  });
  auto plan = survivable_faults(seed);
  if (seed % 4 == 1)
    plan.kinds.push_back(raft::testing::fault_kind::rot);
  raft::testing::swarm_faults faults{sim, plan};
  faults.start();
  sim.run_for(20s);
  faults.stop();
  cluster.seen["fault"] += faults.count();
  sim.run_for(3s);
  replace_disks(cluster, faults.damaged());
  go_through(last_fault, members);
  for (auto& x : clients)
    x->successes = 0;
  auto all = [&](auto holds) {
    return [&clients, holds] { return std::ranges::all_of(clients, holds); };
  };
  sim.run_until(all([](auto& x) { return x->successes > 0; }), 120s);
  for (size_t i = 0; i < clients.size(); ++i)
    CHECK_MESSAGE(clients[i]->successes > 0, "after the faults, client ", i,
                  " gets nothing done");
  quiet->calm_down();
  for (auto& x : clients)
    x->calm_down();
  auto is_done = all([](auto& x) { return x->is_done(); });
  CHECK_MESSAGE(
    sim.run_until([&] { return cluster.truth.leases() == 0 && is_done(); },
                  120s),
    "a lease does not end, or a watch does not catch up");
  for (auto& [what, count] : cluster.seen)
    total[what] += count;
}

} // namespace

TEST_CASE("locks, watches and lists keep their promises to real clients") {
  seed_range seeds{"fronts", number_of_incidents};
  tally seen;
  seeds.run([&](uint64_t seed) { run(seed, seen); });
  MESSAGE(summary_of(seen));
  if (!seeds.is_representative())
    return;
  for (std::string what : {"fault",
                           "call failed",
                           "call given up",
                           "lock at once",
                           "lock after a retry",
                           "lease expired",
                           "request undone",
                           "large delete",
                           "list of several pages",
                           "page cut short",
                           "stream of several pages",
                           "progress of a watch",
                           "watch canceled",
                           "turn without memory",
                           "compaction by a client",
                           "backup",
                           "lease of another tenant tried",
                           "all disks full",
                           "all disks stalled",
                           "blackout",
                           "restore"})
    CHECK_MESSAGE(seen[what] > 0, "never seen: ", what);
  // These need a cluster that the earlier faults have left in the right shape.
  if (seeds.size() >= 100)
    for (std::string what :
         {"damage that the leader meets", "disputed state copied",
          "rebuild by the scrubber", "rot among other faults",
          "end of a journal repaired", "value repaired"})
      CHECK_MESSAGE(seen[what] > 0, "never seen: ", what);
}

TEST_CASE("patient watchers get all changes while one member stands still") {
  tally seen;
  store_cluster cluster{1, {.age = 1000s}, seen};
  auto& sim = cluster.sim;
  sim.start_all();
  REQUIRE(sim.run_until([&] { return !!cluster.truth.newest(); }, 10s));
  sim_fronts fronts{cluster, size_t{16} << 20};
  client_list watchers;
  for (auto i = 0; i < 12; ++i) {
    watchers.push_back(make_watcher(cluster, fronts, "keys/", 1000h));
    watchers.back()->calm_down();
  }
  cluster.repeat(10ms, [&] {
    fronts.turn();
    for (auto& x : watchers)
      x->turn();
    return true;
  });
  sim.run_for(30s);
  CHECK(seen["watch ended at a member that stands still"] == 0);
  auto ids = sim.ids();
  std::erase(ids, sim.leader());
  sim.stall_disk(ids.front());
  auto before = cluster.truth.newest();
  cluster.ask(sim.leader(), transaction{.success = {put_key{"keys/a", "1"}}});
  REQUIRE(sim.run_until([&] { return cluster.truth.newest() > before; }, 10s));
  CHECK(sim.run_until(
    [&] {
      return std::ranges::all_of(watchers,
                                 [](auto& x) { return x->successes > 0; });
    },
    120s));
  CHECK(seen["watch ended at a member that stands still"] > 0);
  sim.release_disk(ids.front());
}
