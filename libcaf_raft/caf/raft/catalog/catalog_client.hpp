#pragma once

#include "caf/raft/catalog_handle.hpp"
#include "caf/raft/remote/remote_client.hpp"

namespace caf::raft::in_catalog {

/// Spawns the actor behind a `remote_catalog`, which ends when it gets `leave`.
actor spawn_catalog_client(actor_system& sys, const remote_dialer& dial,
                           const std::vector<std::string>& addresses,
                           const detail::catalog_types& types,
                           const std::string& description);

} // namespace caf::raft::in_catalog
