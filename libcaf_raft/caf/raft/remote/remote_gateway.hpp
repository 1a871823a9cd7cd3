#pragma once

#include "caf/raft/interfaces/actors.hpp"
#include "caf/raft/remote_group.hpp"

namespace caf::raft {

/// Spawns an actor that publishes the group of this member to processes that
/// are no members: forwards their requests, and returns the outcomes. It ends
/// with the group.
remote_gateway_actor spawn_remote_gateway(const published_group& group,
                                          placement where);

} // namespace caf::raft
