#pragma once

#include "caf/raft/testing/sim_cluster.hpp"

#include <vector>

namespace caf::raft::testing {

/// Sends the same linearizable query to the state machines of some members and
/// checks that the answers are equal. Call it when the cluster is healthy and
/// no command is open. (Answers to *commands* are always compared; this finds
/// differences in the state that they do not show.) With
/// `machine_probe::compares_states`, their snapshots must be equal, too.
/// Asks again if a timer has fired meanwhile. If that happens every time, the
/// answers are not compared.
/// @param query For the state machine.
/// @param limit The longest time to wait, in virtual time.
/// @returns The answer.
/// @throws invariant_violated if members give different answers, if one is down
///         or does not answer, or if the list is empty.
bytes same_everywhere(sim_cluster& sim, group_id group, const bytes& query,
                      const std::vector<server_id>& members,
                      timespan limit = std::chrono::seconds(10));

} // namespace caf::raft::testing
