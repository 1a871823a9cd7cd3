#pragma once

// Routes for keys and values.

#include "kvnode/requests/http_message.hpp"
#include "kvnode/requests/routes.hpp"
#include "kvnode/text.hpp"

#include <functional>
#include <string>
#include <string_view>

namespace kvnode {

/// The part of the store that a request may use.
struct store_access {
  /// As in `route_options`.
  const change_source* history = nullptr;
  /// The token is only for keys that begin with this. A route that checks that
  /// itself sets `reply_plan::has_checked_keys`.
  std::string prefix{};
  /// As in `route_options`.
  const token_file* tokens = nullptr;

  /// Before this is true, nothing of kv_requests.hpp may be sent to the group: a
  /// member of an older release would stop at the entry.
  bool has_history() const {
    return history != nullptr && history->present().has_history;
  }
};

/// A request as its handler sees it.
struct routed_request {
  const http_request& request;
  /// The part of the path after that of the route, percent-encoded.
  std::string_view rest;
  const query_string& query;
  store_access access{};
  /// Set for the handlers in the table of routes.cpp.
  const route_options* options = nullptr;
};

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
