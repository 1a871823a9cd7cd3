#pragma once

#include "caf/raft/core/follower.hpp"
#include "caf/raft/core/leader.hpp"

// On nodes with several groups, node heartbeats stand in for heartbeats
// and their answers (docs/internals/roles.md).
//
// The heartbeats of such a leader let the followers sleep: they keep no election
// timer, also while they get entries. When all have answered that they do, the leader
// needs hardly any heartbeats, and while it has nothing to do, no timer either. A
// leader wakes its followers before it resigns, and a follower that wakes tells its
// leader.
//
// Sleep only decides when members campaign and step down. No read, lease or commit
// relies on it, so a wrong node heartbeat costs time, but never safety.

#include <set>

namespace caf::raft::core {

/// Returns whether a leader can do without regular heartbeats: all members that they
/// would reach sleep, and are a quorum with it, and no change of the members or
/// transfer is under way or to be expected.
bool node_heartbeats_suffice(const leader& self,
                             const std::set<server_id>& connected,
                             const settings& cfg);

/// Returns whether a leader has nothing to do: its log is committed, all followers
/// that sleep have it, and no read is open.
bool is_idle(const leader& self);

/// Returns whether a leader of one of many groups leaves out the heartbeats that are
/// due: a member has yet to answer the last ones, and the next ones are early enough.
/// Otherwise thousands of groups that are awake would keep a node so overloaded that
/// none could fall asleep.
/// @param since The time since the last heartbeats to all members.
bool skips_heartbeats(const leader& self, const std::set<server_id>& connected,
                      timespan since, const settings& cfg);

/// Notes that node heartbeats no longer speak for a follower.
/// @param heard When they last did.
void end_sleep(peer_record& peer, time_point heard);

/// Wakes a follower.
/// @param heard When node heartbeats last spoke for its leader.
/// @returns The message that tells the leader. It answers no round, so it confirms
///          no read and pledges nothing.
heartbeat_result end_sleep(follower& self, time_point heard, timespan timeout);

/// Returns the election timeout of a follower whose leader's node has fallen silent.
/// All groups of that node notice at once. So the other voters take turns, in an
/// order that differs between groups, and each draws its time within its turn:
/// elections are spread over the whole jitter, and votes are seldom split.
timespan timeout_in_turn(const follower& self, const settings& cfg);

} // namespace caf::raft::core
