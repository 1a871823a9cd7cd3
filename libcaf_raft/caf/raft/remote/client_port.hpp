#pragma once

#include "caf/raft/interfaces/actors.hpp"
#include "caf/raft/remote/client_rights.hpp"
#include "caf/raft/remote_group.hpp"

namespace caf::raft {

/// Opens a port at which other processes reach the groups of a router. The port and its
/// connections end with the router. The arguments and the result are those of `publish_group`.
/// @param hold Is released when the port is closed.
result_of<uint16_t>
open_client_port(const group_router_actor& router, uint16_t port,
                 const std::string& interface, const remote_transport& by,
                 rights_rule rights = &rights_for_group,
                 std::shared_ptr<void> hold = {});

/// Returns `HOST:PORT`, IPv6 in brackets.
std::string address_at(const std::string& interface, uint16_t port);

} // namespace caf::raft
