#pragma once

#include "caf/raft/data/remote_protocol.hpp"
#include "caf/raft/interfaces/actors.hpp"
#include "caf/raft/remote_group.hpp"

#include <array>

// How a client finds its group at a port that serves several (`port_for_groups`).
//
// It asks once for each connection, and the group's gateway is the sender of the
// answer. From then on it talks to that gateway, as if it were published alone.
// The groups of a catalog come and go, so their clients name them in each request.

namespace caf::raft {

/// The question for a group is a `probe` with this id, which no other one has, and
/// with the group as its payload. The answer has that group as its `index`. A
/// gateway that is published alone answers with an index of zero.
inline constexpr uint64_t group_question = 0;

/// The kinds in the order of `request_kind`. A barrier is never sent.
inline constexpr std::array remote_kinds{
  remote_kind::command, remote_kind::query,     remote_kind::local_query,
  remote_kind::probe,   remote_kind::operation, remote_kind::feed};

/// Spawns an actor that publishes the group of this member to processes that
/// are no members: forwards their requests, and returns the outcomes. It ends
/// with the group.
remote_gateway_actor spawn_remote_gateway(const published_group& group,
                                          placement where);

/// Spawns an actor that passes requests to the gateways of several groups.
group_router_actor spawn_group_router(actor_system& sys);

} // namespace caf::raft
