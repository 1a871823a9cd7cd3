#pragma once

#include "caf/raft/configuration.hpp"
#include "caf/raft/types.hpp"

#include <functional>
#include <map>
#include <vector>

namespace caf::raft::core {

/// Returns the last index that a majority of the voters has stored; in a joint
/// configuration, a majority of each set (§4.3).
/// @param match_index That of a voter; for the leader, its durable index.
/// @returns Zero if no majority has stored anything, or if there are no voters. The
///          leader decides whether the entry is *committed*: it must also be of the
///          leader's own term.
/// @note O(n) in the number of voters.
/// @see Raft dissertation §3.5 and §3.6.2; Figure 3.1, "Rules for Servers".
index_t quorum_index(const configuration& conf,
                     const std::function<index_t(server_id)>& match_index);

/// Whether `has` is true for a majority of the voters; in a joint
/// configuration, for a majority of each set (§4.3). False for a configuration
/// without voters.
bool is_quorum(const configuration& conf,
               const std::function<bool(server_id)>& has);

enum class tally_result { pending, won, lost };

/// Returns the outcome of an election (§3.4): won with the votes of a majority
/// (of each set in a joint configuration), lost as soon as no majority is
/// possible.
/// @param votes The answers so far. Those of members without a vote do not
///              count.
tally_result tally(const configuration& conf,
                   const std::map<server_id, bool>& votes);

} // namespace caf::raft::core
