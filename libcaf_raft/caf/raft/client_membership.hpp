#pragma once

// Messages with which clients change the members of a group.

#include "caf/raft/actor.hpp"
#include "caf/raft/change.hpp"
#include "caf/raft/configuration.hpp"
#include "caf/raft/error.hpp"
#include "caf/raft/requests.hpp"
#include "caf/raft/types.hpp"

#include <cstddef>
#include <string>

namespace caf::raft {

using change_listener = receiver_of<members_changed>;

/// Changes the members of a group. Any member accepts this request. It sends
/// exactly one `members_changed` to `reply_to`, when the change is committed
/// and no joint configuration is in force.
struct change_members {
  request_id id{};
  change what;
  /// Also wait until all members that are to be voters are voters. If that
  /// takes too long, the change still counts as successful.
  bool wait_for_voters = false;
  /// How long the client waits. Zero means `settings::request_timeout`.
  timespan time_left{};
  change_listener reply_to{};
};

// -- the typed handle (group.hpp) ---------------------------------------------

/// Returns the members as this member knows them.
struct get_members {};

} // namespace caf::raft
