#pragma once

// The rights of a client, by our routes and by etcd's API. A member checks those of its
// tokens. The store checks those of users, since the copy of a member may be old, and all
// that depends on its leases. Both use key_rights.hpp.

#include "kvnode/store/change_source.hpp"
#include "kvnode/text.hpp"

#include <caf/raft/http/tokens.hpp>

#include <optional>
#include <string_view>

namespace kvnode {

/// By default, those of the member itself.
struct store_rights {
  token_role role = token_role::admin;
  /// Only for the keys that begin with this.
  std::string_view prefix{};
  // As in `request_sender`.
  std::string_view user{};
  raft::index_t since{};
  /// Nobody has asked the client for a token.
  bool is_anonymous = false;
};

/// @param token Null if the client needs none.
store_rights rights_of(const token_entry* token);

// `store` is that of this member. It may be null unless the client is a user.

/// Decides by the present copy of the users.
bool may_use(const store_rights& client, key_range keys, bool writes,
             const change_source* store);

/// The same for the role that a client had at the beginning of its call.
bool keeps_role(const token_entry* token, const change_source* store);

/// Returns whether a client's token came from the file, and was removed or changed there.
bool is_withdrawn(const token_entry* token, const token_file* file);

/// The store gives leases only to users that may write some key. Returns the rights with which
/// a member repeats a request that was denied to any other user; none if it is not for a lease.
/// They let nobody revoke a lease with keys, but the caller has to check that for a renewal.
std::optional<store_rights>
rights_to_empty_leases(const store_request& request);

/// Leaves the requests of users to the store.
bool may_send(const store_rights& client, const store_request& request);

/// Returns the payload of a client's request.
/// @param max_parts As in `request_sender`.
raft::bytes encode_for(const store_rights& client, const store_request& request,
                       const change_source& store, uint32_t max_parts = 0);

} // namespace kvnode
