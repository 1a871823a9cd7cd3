#pragma once

#include "caf/raft/testing/sim_cluster.hpp"

#include <set>

namespace caf::raft::testing {

/// Checks that a member that was moved takes part again, although it does not
/// know the leader: that one joined while the member was away.
///
/// Does nothing if the cluster could not do without the member.
/// @pre The cluster has recovered.
/// @param damaged The members with damaged disks.
/// @throws swarm_failure, invariant_violated
void demand_relocation(sim_cluster& sim, const std::set<server_id>& damaged);

} // namespace caf::raft::testing
