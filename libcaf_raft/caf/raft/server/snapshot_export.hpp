#pragma once

#include "caf/raft/data/operation.hpp"
#include "caf/raft/data/snapshot_part.hpp"
#include "caf/raft/server/server_setup.hpp"
#include "caf/raft/task.hpp"

// Both ends of a `snapshot_request`.

namespace caf::raft {

/// How long a backup or a recovery waits for a member to take its snapshot.
inline constexpr auto max_wait_for_snapshot = std::chrono::minutes(10);

/// Lets a server answer a `request_kind::feed`, if that asks for a snapshot.
/// @returns Whether it does.
bool export_snapshot(scheduled_actor* server, const server_setup_ptr& env,
                     const submit& msg);

/// Asks a member, or a client that stands in for one.
in_actor::task<result_of<snapshot_part>>
fetch_snapshot_part(scheduled_actor* self, group_actor from,
                    snapshot_request wanted);

/// Returns the last entry that a member has applied once it has all that is acknowledged.
in_actor::task<result_of<index_t>>
pass_barrier(scheduled_actor* self, group_actor member, timespan time_left);

/// Sends an operation that may be repeated, a few times if it fails.
in_actor::task<result_of<outcome>>
commit_operation(scheduled_actor* self, group_actor member,
                 operation::type what, bytes items = {}, int max_attempts = 4);

in_actor::task<result_of<status>> fetch_status(scheduled_actor* self,
                                               group_actor member);

} // namespace caf::raft
