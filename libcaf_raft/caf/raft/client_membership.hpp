#pragma once

// Messages with which clients change the members of a group.

#include "caf/raft/actor.hpp"
#include "caf/raft/change.hpp"
#include "caf/raft/configuration.hpp"
#include "caf/raft/error.hpp"
#include "caf/raft/types.hpp"

#include <cstddef>
#include <string>

namespace caf::raft {

/// The result of a change of the members.
struct members_changed {
  /// The id that the client chose.
  request_id id;
  errc code = errc::none;
  /// Why the change failed, for people.
  std::string text;
  /// The index of the newest configuration in the log.
  index_t index;
  /// The members after the change; for a dry run, those that the group would
  /// have. Empty if the change was refused.
  configuration members;
  /// How many voters may fail, whichever they are, without stopping the group.
  size_t losses_survived = 0;
};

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
