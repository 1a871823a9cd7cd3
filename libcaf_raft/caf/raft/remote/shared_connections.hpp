#pragma once

#include "caf/raft/remote/remote_client.hpp"

namespace caf::raft {

/// Returns a dialer that shares its connections, and its attempts to make them, with all
/// others of this actor system and transport. They end with the last copy of the last one.
/// @throws std::runtime_error if the actor system has no middleman.
remote_dialer shared_dialer(actor_system& sys, const remote_transport& by);

} // namespace caf::raft
