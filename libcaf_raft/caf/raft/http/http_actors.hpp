#pragma once

// The interfaces of the actors that connect the HTTP server with its groups:
//
//   http_worker ──► a group ──► http_replies ──► http_worker

#include "caf/raft/client.hpp"

#include <functional>

namespace caf::raft::admin {

/// The part of a group's interface that the HTTP server uses.
using group_target
  = receiver_of<submit_batch, get_status, get_log, change_members,
                transfer_leadership, request_snapshot>;

/// Its name up to 0.3.0.
using group_front = group_target;

/// Returns the member of a group; null if it does not run. Is called on any thread, and
/// with no id for the server's main group.
using group_finder = std::function<group_target(group_id)>;

/// Passes replies on to a worker, until it gets `stopped`.
using http_replies_actor = receiver_of<outcome_batch, outcome, status_report,
                                       log_page, members_changed, stopped>;

} // namespace caf::raft::admin
