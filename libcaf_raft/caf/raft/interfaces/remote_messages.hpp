#pragma once

#include "caf/raft/actor.hpp"

#include <caf/actor.hpp>

#include <string>

// Messages of a process that is no member of a group. Part of actors.hpp.

namespace caf::raft {

/// The result of `dial_remote`.
struct remote_found {
  /// As in the request.
  std::string address;
  /// The gateway of the member; none if there is no connection.
  actor gateway;
  /// Why there is no connection.
  std::string reason;
};

using remote_listener = receiver_of<remote_found>;

/// Connects to the member that has published its group at `HOST:PORT`.
struct dial_remote {
  std::string address;
  remote_listener reply_to;
};

/// The connection to the gateway at this address is lost.
struct remote_lost {
  std::string address;
};

} // namespace caf::raft
