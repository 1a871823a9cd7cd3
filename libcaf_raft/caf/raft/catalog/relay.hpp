#pragma once

#include "caf/raft/remote/remote_client.hpp"
#include "caf/raft/server/server_setup.hpp"

namespace caf::raft::in_catalog {

/// Returns the address under which a relay finds a node.
std::string relay_address(server_id node);

/// Connects the handles and the members of all nodes, over the connections that Raft has
/// anyway.
struct relay {
  /// Gets the requests for the members of this node. The relay ends with it.
  group_router_actor router;
  /// Takes a `relay_address`.
  remote_dialer dial;
};

relay start_relay(const server_setup& node, uint64_t seed);

} // namespace caf::raft::in_catalog
