#pragma once

#include "caf/raft/interfaces/actors.hpp"

#include <string>
#include <vector>

namespace caf::raft {

/// Spawns an actor that stands in for the member of a group in a process that is
/// none: keeps the connections to the members, and sends them the requests of
/// this process (core/requests/remote_requests).
///
/// It connects to the given addresses, and to the members that these name, at
/// the same port. So it finds a cluster again whose members have moved one by
/// one.
/// @param types The description of the state machine that this process has.
remote_client_actor
spawn_remote_client(const remote_dialer_actor& dialer, placement where,
                    std::vector<std::string> addresses, std::string types = {});

} // namespace caf::raft
