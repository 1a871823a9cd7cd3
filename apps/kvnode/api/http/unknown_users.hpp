#pragma once

// A member's copy of the users may be old. After its start, it may not even have heard that
// they are enabled (docs/store/users.md).

#include "kvnode/api/http/route_table.hpp"

namespace kvnode {

/// Lets a plan wait until this member has all that was acknowledged, and then checks the
/// client again. Refusals pass as they are.
plan with_fresh_users(plan todo, const kv_request& x);

/// The same, but only if the member cannot judge the client yet.
plan when_users_are_known(plan todo, const kv_request& x);

/// Returns a viewer that hides the commands which its client may have no right to see. The
/// log has entries before they are applied, and the status shows the last one.
raft::admin::command_viewer
careful_viewer(const std::shared_ptr<const server_facts>& facts);

} // namespace kvnode
