#pragma once

#include "caf/raft/data/remote_protocol.hpp"
#include "caf/raft/support/client_tokens.hpp"

// What a client in another process may do (docs/library/remote_clients.md).

namespace caf::raft {

/// What a token needs for a request.
struct needed_rights {
  admin::token_role role = admin::token_role::admin;
  /// Must begin with the prefix of the token, so an empty one needs a token for all names.
  /// None if any prefix will do.
  std::optional<std::string> name = "";
};

using rights_rule = needed_rights (*)(const remote_request&);

/// The rule for the groups of an application.
needed_rights rights_for_group(const remote_request& x);

/// Returns whether a request is for a backup.
bool asks_for_snapshot(const remote_request& x);

/// Returns the answer to a request that its token does not allow.
remote_answer token_refusal(const remote_request& x, const std::string& reason);

/// Returns the answer to a request that must not reach its group.
/// @param token Null if the port has no tokens.
std::optional<remote_answer>
refusal_at_port(const remote_request& x, const admin::token_entry* token,
                rights_rule rule = &rights_for_group);

} // namespace caf::raft
