#pragma once

#include "caf/raft/interfaces/actors.hpp"
#include "caf/raft/net/tcp_transport.hpp"

#include <caf/io/scribe.hpp>

#include <memory>
#include <string>

// The brokers of TCP connections. Each connection has its own broker, which
// ends with it, so no message for one connection can reach another one.

namespace caf::raft {

/// The way to another node.
struct tcp_destination {
  tcp_settings cfg;
  /// `HOST:PORT`
  std::string address;
  resolver_actor resolver;
  /// Is told if the node runs on another machine.
  address_watcher acceptor;
};

/// Spawns the broker of a connection that we open. It tries the addresses of a
/// name in turn until one accepts.
outgoing_connection_actor spawn_outgoing(actor_system& sys, tcp_destination to,
                                         const hello& me, peer_actor owner);

/// Counts as one incoming connection while its broker holds it. Used only on
/// the thread of the middleman.
struct connection_slot {
  handle<caf::result<void>(give_way)> connection;
  /// The connection was admitted and has not ended.
  bool is_admitted = false;
};

/// Spawns the broker of a connection that we have accepted.
/// @returns Its slot, which expires when the connection has ended.
std::weak_ptr<connection_slot>
spawn_incoming(actor_system& sys, const tcp_settings& cfg,
               io::scribe_ptr connection, node_actor owner);

} // namespace caf::raft
