#include "caf/raft/testing/swarm_plan.hpp"
#include "caf/raft/testing/swarm_reads.hpp"

namespace caf::raft::testing {

swarm_plan with_services(swarm_plan plan) {
  plan.services = {.sessions = true,
                   .timers = true,
                   .feeds = true,
                   .reads = true,
                   .versions = true,
                   .priorities = true};
  plan_leases(plan);
  return plan;
}

} // namespace caf::raft::testing
