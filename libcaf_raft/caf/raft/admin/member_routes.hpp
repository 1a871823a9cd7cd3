#pragma once

// The routes that change a group: its members, its leader and its snapshot.

#include "caf/raft/admin/operations.hpp"

#include <cstdint>

namespace caf::raft::admin {

/// The answer to a membership change that was made.
enum class change_reply : uint8_t {
  members,
  /// As raftexample has it. A member that does not exist is then a conflict, not 404.
  empty,
};

/// Plans a membership change, or refuses one that could not be parsed. If a list of all
/// members has a wildcard address or port 0, the status is read first: only members that
/// already have such an address may keep it.
plan plan_members(result_of<ask_change> wanted,
                  change_reply reply = change_reply::members);

/// `POST` and `PUT /members`.
plan change_members_route(const routed_request& x, const operations&);

/// `/members/ID`, or, as CKite has it, `/members/HOST:PORT`.
plan one_member_route(const routed_request& x, const operations&);

plan leadership_route(const routed_request& x, const operations&);

plan snapshot_route(const routed_request& x, const operations&);

} // namespace caf::raft::admin
