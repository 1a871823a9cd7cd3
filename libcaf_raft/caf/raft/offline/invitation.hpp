#pragma once

#include "caf/raft/node_settings.hpp"

#include <optional>

namespace caf::raft::offline {

/// A member of a running cluster has tried to reach one that was added to it.
struct invitation {
  /// The id of the new member.
  server_id id;
  server_id sender;
  std::string address_of_sender;
};

/// Finds out the id of a member that knows only its address, before its first start.
/// @param address `HOST:PORT`, at which it will accept peers.
/// @param go_on   Is asked several times a second.
/// @returns `nullopt` once `go_on` has returned false.
result_of<std::optional<invitation>>
await_invitation(const std::string& address, const tls_settings& tls,
                 const std::function<bool()>& go_on);

} // namespace caf::raft::offline
