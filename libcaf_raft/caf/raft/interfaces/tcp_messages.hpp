#pragma once

#include "caf/raft/actor.hpp"
#include "caf/raft/cluster/name_table.hpp"
#include "caf/raft/error.hpp"
#include "caf/raft/time.hpp"

#include <caf/actor.hpp>

#include <functional>
#include <optional>
#include <string>
#include <vector>

// Messages between the TCP connections, the acceptor and the resolver. Part of
// actors.hpp.

namespace caf::raft {

// -- names --------------------------------------------------------------------

/// The addresses that are known for a name.
struct name_resolved {
  /// `HOST:PORT`, as in the request.
  std::string name;
  /// Empty if no lookup has found an address yet.
  dial_order addresses;
  /// Why the newest lookup failed; empty if it succeeded.
  std::string problem;
};

using name_receiver = receiver_of<name_resolved>;

/// Looks up a name. The answer is sent when the lookup ends, or after
/// `patience` with the result of an earlier lookup.
struct resolve_name {
  /// `HOST:PORT`
  std::string address;
  /// None: waits for the lookup, however long it takes.
  std::optional<timespan> patience;
  name_receiver reply_to;
};

/// Whether a node answered at one of the addresses of a name.
struct address_tried {
  std::string name;
  std::string address;
  bool answered = false;
};

/// A lookup has ended.
struct name_looked_up {
  std::string address;
  result_of<std::vector<std::string>> found = failure{};
};

// -- accepting connections ----------------------------------------------------

/// To the node: other nodes can connect to it from now on.
struct listening {};

/// Stops accepting connections.
struct stop_accepting {
  /// If set, called on the I/O thread when the ports are closed.
  std::function<void()> then{};
};

/// This node connects to a node on another machine.
struct node_is_elsewhere {};

using address_watcher = receiver_of<node_is_elsewhere>;

/// To an incoming connection: it must end, since a newer one needs its slot.
struct give_way {};

// Messages of a process that is no member of a group.

/// The result of `dial_remote`.
struct remote_found {
  /// As in the request.
  std::string address;
  /// Takes `routed_requests`, and ends with the connection. None if there is none.
  actor link;
  /// Why there is no connection.
  std::string reason;
  /// Set if waiting does not help.
  errc refusal = errc::none;
  /// The member has answered in CAF's protocol.
  bool speaks_caf = false;
};

using remote_listener = receiver_of<remote_found>;

/// Connects to the member that has published its group at `HOST:PORT`.
struct dial_remote {
  std::string address;
  remote_listener reply_to;
};

/// The connection to the member at this address is lost.
struct remote_lost {
  std::string address;
};

} // namespace caf::raft
