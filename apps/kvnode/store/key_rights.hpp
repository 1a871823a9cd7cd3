#pragma once

#include "kvnode/store/kv_requests.hpp"

#include <span>

// The rule for the rights of a client, whether they come from a token or from roles.

namespace kvnode {

/// Numbered as in etcd.
enum class key_access : uint8_t { read, write, both };

struct granted_range {
  key_range keys;
  key_access access = key_access::read;
};

/// In the order of their first keys.
using key_rights = std::span<const granted_range>;

constexpr key_range every_key{{"\0", 1}, {"\0", 1}};

/// Returns whether the ranges together have all these keys. Linear in their number.
bool covers(key_rights rights, key_range keys, bool writes);

/// Decides all that does not depend on the state of the store.
bool allows(key_rights rights, const store_request& request);

} // namespace kvnode
