#pragma once

// Routes for keys and values.

#include "kvnode/requests/http_message.hpp"
#include "kvnode/requests/route_table.hpp"
#include "kvnode/text.hpp"

#include <functional>
#include <string>
#include <string_view>

namespace kvnode {

/// Handles `KEY` with any method.
plan by_key(const routed_request& x);

/// Reads `KEY`.
plan read(const routed_request& x);

/// Handles `KEY/VALUE`: writes the last segment as the value.
plan write_segments(const routed_request& x);

/// Handles GET /kv: reads a page of keys, or what its parameters name.
plan list(const routed_request& x);

/// Adds the conditions of a read: If-Match and If-None-Match.
plan with_tags(plan result, const http_request& request);

/// Reads the version of a key first, zero if it does not exist, and continues
/// with the plan that `next` returns.
plan with_version_of(std::string_view key,
                     std::function<plan(version_t current)> next);

} // namespace kvnode
