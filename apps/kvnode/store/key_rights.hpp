#pragma once

#include "kvnode/store/kv_requests.hpp"

#include <span>
#include <vector>

// The rule for the rights of a client, whether they come from a token or from roles.

namespace kvnode {

/// Numbered as in etcd.
enum class key_access : uint8_t { read, write, both };

/// Each list is as `without_overlaps` returns it.
struct key_rights {
  std::span<const key_range> readable;
  std::span<const key_range> writable;
};

constexpr key_range every_key{{"\0", 1}, {"\0", 1}};

/// Returns ranges with the same keys, which are in order and do not overlap. The result is
/// empty only if `xs` is.
std::vector<key_range> without_overlaps(std::vector<key_range> xs);

/// Returns whether the ranges together have all these keys. Logarithmic in their number.
bool covers(key_rights rights, key_range keys, bool writes);

/// Decides all that does not depend on the state of the store.
bool allows(key_rights rights, const store_request& request);

} // namespace kvnode
