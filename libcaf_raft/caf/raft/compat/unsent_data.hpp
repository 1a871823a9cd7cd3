#pragma once

#include <caf/fwd.hpp>

namespace caf::raft {

/// Lets the actor system end although a peer of the middleman reads nothing. CAF
/// would wait for ever until it has sent all. With this, the connections that are open
/// now are broken two seconds after the middleman has begun to stop.
///
/// Call it when an actor ends that has sent to other processes, on any thread.
void limit_wait_for_peers(actor_system& sys);

} // namespace caf::raft
