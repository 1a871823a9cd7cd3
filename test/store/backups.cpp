// Backups that are read slowly while clients write and members fail.

#include "caf/raft/testing/swarm_faults.hpp"
#include "seeds.hpp"
#include "store/support/backup_client.hpp"
#include "store/support/store_clients.hpp"

#include <doctest/doctest.h>

#include <string>

using namespace kvnode;
using namespace kvnode::testing;
using namespace std::chrono_literals;

namespace {

using raft::testing::fault_kind;

void run(uint64_t seed, tally& seen) {
  store_cluster cluster{seed, {.age = 1s}, seen};
  auto& sim = cluster.sim;
  sim.start_all();
  REQUIRE(sim.run_until([&] { return !!cluster.truth.newest(); }, 10s));
  sim.run_for(1s);
  store_clients clients{cluster};
  clients.start();
  take_backups(cluster, 500ms);
  auto plan = raft::testing::draw_plan(seed).faults;
  plan.kinds = {fault_kind::crash, fault_kind::isolate};
  raft::testing::swarm_faults faults{sim, plan};
  faults.start();
  sim.run_for(20s);
  faults.stop();
  clients.stop();
  seen["fault"] += faults.count();
}

} // namespace

TEST_CASE("a backup is the true state at its revision, with its history") {
  seed_range seeds{"backups", 24};
  tally seen;
  seeds.run([&](uint64_t seed) { run(seed, seen); });
  if (!seeds.is_representative())
    return;
  for (std::string what : {"fault", "backup", "backup cut off",
                           "backup of a compacted revision"}) {
    MESSAGE(seen[what], " ", what);
    CHECK_MESSAGE(seen[what] > 0, "never seen: ", what);
  }
}
