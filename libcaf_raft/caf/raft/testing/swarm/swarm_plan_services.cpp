#include "caf/raft/testing/swarm/swarm_reads.hpp"
#include "caf/raft/testing/swarm_plan.hpp"

namespace caf::raft::testing {

swarm_plan with_services(swarm_plan plan) {
  plan.services = {.sessions = true,
                   .timers = true,
                   .feeds = true,
                   .reads = true,
                   .versions = true,
                   .priorities = true,
                   .drains = true};
  // With dates that are far apart, the replicated time stands still under most
  // leaders: no session ends by it, and no timer has to wait.
  if (plan.seed % 3 != 0)
    plan.cluster.max_clock_offset = std::chrono::milliseconds(300);
  plan_leases(plan);
  return plan;
}

} // namespace caf::raft::testing
