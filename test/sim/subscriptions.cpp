// `subscribe_applied` in simulated clusters. Invariants check what subscribers
// get.

#include "caf/raft/testing/swarm/swarm_applications.hpp"
#include "caf/raft/testing/swarm/swarm_clients.hpp"
#include "caf/raft/testing/swarm_faults.hpp"

#include <doctest/doctest.h>

using namespace caf::raft;
using namespace caf::raft::testing;
using namespace std::chrono_literals;

namespace {

constexpr group_id one{1};

workload_plan some_work() {
  workload_plan result;
  result.clients = 4;
  result.keys = 2;
  result.usual_pause = 20ms;
  result.timeout = 1s;
  return result;
}

} // namespace

TEST_CASE("subscribers get every command once, whatever goes wrong") {
  application_plan plan;
  plan.subscribers = true;
  size_t compactions = 0;
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    swarm_applications applications{plan, seed};
    cluster_settings cfg;
    cfg.members = 3 + seed % 3;
    cfg.seed = seed;
    cfg.application = applications.starter();
    sim_cluster sim{cfg};
    swarm_clients clients{sim, one, some_work()};
    swarm_faults faults{sim, draw_plan(seed).faults};
    applications.begin(sim);
    sim.start_all();
    clients.start();
    faults.start();
    sim.run_for(20s);
    faults.stop();
    clients.stop();
    compactions += applications.seen().compactions;
    if (!faults.can_recover())
      continue;
    // In the end, all of them know the last command.
    sim.run_for(20s);
    CHECK_NOTHROW(applications.demand_all(faults.sound()));
  }
  CHECK(compactions > 0);
}

TEST_CASE(
  "a process that is no member follows the group, whatever goes wrong") {
  swarm_feeds::observations all;
  size_t changes = 0;
  for (uint64_t seed = 1; seed <= 8; ++seed) {
    CAPTURE(seed);
    swarm_applications applications{{}, seed};
    auto& seen = applications.add_feeds(seed).seen();
    cluster_settings cfg;
    cfg.seed = seed;
    cfg.application = applications.starter();
    sim_cluster sim{cfg};
    swarm_clients clients{sim, one, some_work()};
    swarm_faults faults{sim, draw_plan(seed).faults};
    applications.begin(sim);
    sim.start_all();
    clients.start();
    faults.start();
    sim.run_for(20s);
    faults.stop();
    clients.stop();
    if (!faults.can_recover())
      continue;
    sim.run_for(10s);
    CHECK_NOTHROW(applications.demand_all(faults.sound()));
    all.commands += seen.commands;
    all.gaps += seen.gaps;
    all.comparisons += seen.comparisons;
    changes += seen.members.size() - 1;
  }
  MESSAGE(all.commands, " commands, ", all.gaps, " gaps, ", all.comparisons,
          " comparisons, ", changes, " changes of the members");
  CHECK(all.commands > 1000);
  // Three of the subscribers begin with the state.
  CHECK(all.gaps > 3);
  CHECK(all.comparisons > 0);
  CHECK(changes > 0);
}
