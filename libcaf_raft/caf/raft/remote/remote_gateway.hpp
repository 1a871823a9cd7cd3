#pragma once

#include "caf/raft/interfaces/actors.hpp"
#include "caf/raft/remote_group.hpp"

#include <caf/actor.hpp>

// How a client finds its group at a port that serves several (`port_for_groups`).
//
// It asks once for each connection, and the group's gateway is the sender of the
// answer. From then on it talks to that gateway, as if it were published alone:
// no request names a group, so none can reach another one.

namespace caf::raft {

/// Spawns an actor that publishes the group of this member to processes that
/// are no members: forwards their requests, and returns the outcomes. It ends
/// with the group.
remote_gateway_actor spawn_remote_gateway(const published_group& group,
                                          placement where);

/// Asks the actor at a port for the gateway of a group, and answers `request`.
/// There is no gateway if that actor cannot say which group it serves.
void find_gateway(actor_system& sys, const actor& port, group_id group,
                  const dial_remote& request);

} // namespace caf::raft
