#pragma once

// The health checks of etcd by HTTP (docs/store/etcd.md).

#include "kvnode/service/server_facts.hpp"

#include <caf/raft/http/routes.hpp>

#include <memory>

namespace kvnode::etcd {

/// Adds etcd's parameters to `/health` and `/readyz`, and the paths of its single checks.
/// @param to After `add_routes`.
void add_probes(route_options& to,
                const std::shared_ptr<const server_facts>& facts);

} // namespace kvnode::etcd
