#pragma once

#include "caf/raft/client.hpp"
#include "caf/raft/testing/invariants.hpp"
#include "caf/raft/types.hpp"

namespace caf::raft::testing {

/// Starts a client beside a member that sends commands of a later release again
/// and again, through a typed handle of the group. No member can decode them, so
/// all of them must be refused: in the log, they would end each member.
/// @param rules Get a complaint about any other answer.
void send_unknown_commands(const group_actor& member, invariants& rules);

} // namespace caf::raft::testing
