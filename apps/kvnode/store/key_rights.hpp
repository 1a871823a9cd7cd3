#pragma once

#include "kvnode/store/kv_requests.hpp"

#include <span>
#include <vector>

// The rule for the rights of a client, whether they come from a token or from roles.

namespace kvnode {

/// Numbered as in etcd.
enum class key_access : uint8_t { read, write, both };

/// The keys of one role or token. Each list is as `without_overlaps` returns it.
struct granted_keys {
  std::span<const key_range> readable;
  std::span<const key_range> writable;
};

using key_rights = std::span<const granted_keys>;

constexpr key_range every_key{{"\0", 1}, {"\0", 1}};

/// Returns ranges with the same keys, which are in order and do not overlap. The result is
/// empty only if `xs` is.
std::vector<key_range> without_overlaps(std::vector<key_range> xs);

/// Returns the range with this key that reaches furthest; null if there is none.
const key_range* range_with(key_rights rights, std::string_view key,
                            bool writes);

/// Returns whether the ranges together have all these keys.
bool covers(key_rights rights, key_range keys, bool writes);

/// Decides all that does not depend on the state of the store.
bool allows(key_rights rights, const store_request& request);

} // namespace kvnode
