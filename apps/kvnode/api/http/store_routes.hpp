#pragma once

// Routes for transactions and leases.

#include "kvnode/api/http/route_table.hpp"

#include <string_view>

namespace kvnode {

/// Handles GET /leases/ID and /kv?lease=ID.
plan show_lease(const kv_request& x, std::string_view id);

/// Handles GET /leases and /kv?leases.
plan all_leases(const kv_request& x);

} // namespace kvnode
