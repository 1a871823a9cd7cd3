#pragma once

#include "kvnode/api/http/route_table.hpp"

namespace kvnode {

/// Handles `GET /kv?watch`: a stream of server-sent events
/// (docs/store/transactions.md).
plan watch_keys(const kv_request& x);

} // namespace kvnode
