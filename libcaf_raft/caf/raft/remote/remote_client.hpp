#pragma once

#include "caf/raft/interfaces/actors.hpp"

#include <functional>
#include <string>
#include <vector>

namespace caf::raft {

/// Begins an attempt to connect, which ends with one `remote_found`.
using remote_dialer = std::function<void(const dial_remote&)>;

/// Spawns an actor that stands in for the member of a group in a process that is
/// none: keeps the connections to the members, and sends them the requests of
/// this process (core/requests/remote_requests).
///
/// It connects to the given addresses, and to the members that these name, at
/// the same port. So it finds a cluster again whose members have moved one by
/// one.
/// @param types The description of the state machine that this process has.
remote_client_actor
spawn_remote_client(actor_system& sys, placement where, remote_dialer dial,
                    std::vector<std::string> addresses, std::string types = {});

} // namespace caf::raft
