#pragma once

// What a token may ask of the store, by our routes and by etcd's API. What depends on
// the state, the store decides by the sender of the request (lease_table.hpp).

#include "kvnode/store/change_source.hpp"
#include "kvnode/text.hpp"

#include <caf/raft/http/tokens.hpp>

#include <string_view>

namespace kvnode {

struct store_rights {
  token_role role = token_role::admin;
  /// Only for the keys that begin with this.
  std::string_view prefix{};
};

/// @param token Null if the client needs none.
inline store_rights rights_of(const token_entry* token) {
  return token != nullptr ? store_rights{token->role, token->prefix}
                          : store_rights{};
}

bool may_use(const store_rights& client, key_range keys, bool writes);

bool may_send(const store_rights& client, const store_request& request);

/// Returns the payload of a client's request, with its sender if that matters.
/// @param store That of this member, which knows its version.
raft::bytes encode_for(const store_rights& client, const store_request& request,
                       const change_source& store);

} // namespace kvnode
