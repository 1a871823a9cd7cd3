#pragma once

#include "caf/raft/testing/sim_cluster.hpp"
#include "caf/raft/testing/swarm_plan.hpp"

namespace caf::raft::testing {

/// Lets one incident happen to the first group of a cluster that has recovered,
/// and checks what must follow from it. Among other faults, that could not be
/// told from their effects.
/// @pre No disk is damaged, and all members are up.
/// @returns False if the cluster is not fit for it: it has fewer than three
///          voters, slow links, or a change under way.
/// @throws swarm_failure
bool run_incident(sim_cluster& sim, incident kind);

} // namespace caf::raft::testing
