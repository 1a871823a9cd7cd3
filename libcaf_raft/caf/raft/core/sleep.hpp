#pragma once

#include "caf/raft/core/follower.hpp"
#include "caf/raft/core/leader.hpp"

// An idle group sleeps: it has no timer and sends no message, and the pulses between
// its nodes stand in for heartbeats and their answers (docs/roles.md).
//
// An idle leader becomes drowsy: its heartbeats let the followers fall asleep. It
// falls asleep itself when all that it is connected to have answered that they are.
// A member that wakes tells the other side, the leader with a heartbeat and a
// follower with an answer to none.
//
// Sleep only decides when members campaign and step down. No read, lease or commit
// relies on it, so a wrong pulse costs time, but never safety.

namespace caf::raft::core {

/// Returns whether a leader has nothing to do: all connected members have its whole
/// log, which is committed, and no read, change of the members or transfer is under
/// way or to be expected.
bool is_idle(const leader& self, const std::set<server_id>& connected,
             const settings& cfg);

/// Returns whether all connected members are asleep, and are a quorum with the
/// leader. The others would get no heartbeat anyway.
bool followers_sleep(const leader& self, const std::set<server_id>& connected);

/// Counts the members that are asleep as heard.
void hear_sleepers(leader& self, time_point now);

/// Ends the drowsiness of a leader: its next heartbeats wake the followers.
void end_sleep(leader& self);

/// Wakes a follower.
/// @param heard When pulses last spoke for its leader.
/// @returns The message that tells the leader. It answers no round, so it confirms
///          no read and pledges nothing.
heartbeat_result end_sleep(follower& self, time_point heard, timespan timeout);

/// Returns the election timeout of a follower whose leader's node has fallen silent.
/// All groups of that node notice at once. So the other voters take turns, in an
/// order that differs between groups, and each draws its time within its turn:
/// elections are spread over the whole jitter, and votes are seldom split.
timespan timeout_in_turn(const follower& self, const settings& cfg);

} // namespace caf::raft::core
