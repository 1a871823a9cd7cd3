#pragma once

#include "caf/raft/testing/sim_cluster.hpp"

#include <set>

namespace caf::raft::testing {

/// Checks that each group readmits a member that has lost its directory,
/// although the leader of the last group
///
/// - has stopped the first group, so that it knows less than others;
/// - cannot be reached before the first group has readmitted the member.
///
/// Does nothing if the groups could not do without these two members.
/// @pre The cluster has recovered, and no client sends requests.
/// @param damaged The members with damaged disks.
/// @throws swarm_failure, invariant_violated
void demand_readmission(sim_cluster& sim, const std::set<server_id>& damaged);

} // namespace caf::raft::testing
