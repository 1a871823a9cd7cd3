#pragma once

// Routes for keys and values.

#include "kvnode/api/http/store_plan.hpp"

#include <functional>
#include <string_view>

namespace kvnode {

/// Handles `KEY` with any method.
plan by_key(const kv_request& x);

/// Reads `KEY`.
plan read(const kv_request& x);

/// Handles `KEY/VALUE`: writes the last segment as the value.
plan write_segments(const kv_request& x);

/// The read of a key by a path that means something else if there is no such key.
struct key_read {
  admitted_request request;
  std::function<http_answer(const store_reply&)> make_answer;
};

/// Returns `nullopt` if `read` would not ask for the newest value of the key.
std::optional<key_read> plain_read(const kv_request& x);

/// Whether the reply to such a read says that there is no such key.
bool is_missing(const store_reply& x);

/// Reads the version of a key first, zero if it does not exist, and continues
/// with the plan that `next` returns.
plan with_version_of(const kv_request& x, std::string_view key,
                     std::function<plan(version_t current)> next);

} // namespace kvnode
