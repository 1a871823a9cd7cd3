#pragma once

#include "kvnode/requests/key_routes.hpp"

namespace kvnode {

/// Handles `GET /kv?watch`: a stream of server-sent events
/// (docs/store/transactions.md).
plan watch_keys(const routed_request& x);

} // namespace kvnode
