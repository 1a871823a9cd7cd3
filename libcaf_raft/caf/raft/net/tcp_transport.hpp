#pragma once

#include "caf/raft/log.hpp"
#include "caf/raft/net/resolver_actor.hpp"
#include "caf/raft/net/secure_stream.hpp"
#include "caf/raft/net/transport.hpp"
#include "caf/raft/support/tcp_socket.hpp"

#include <chrono>
#include <functional>
#include <memory>

namespace caf::raft {

/// The settings of a node's TCP connections.
struct tcp_settings {
  /// At this many incoming connections, a new one replaces the oldest one that
  /// was not admitted. If all were admitted, the new one is refused. More than a
  /// cluster needs, and well below the limit of open files, at which accepting
  /// fails again and again.
  size_t max_incoming = 256;
  /// The time for each round trip of a handshake, at each address of a name.
  timespan handshake = handshake_timeout;
  /// How long an outgoing connection waits for a new lookup of its name. If no
  /// address is known by then, the peer actor tries another address and soon
  /// asks again.
  timespan lookup = std::chrono::milliseconds(50);
  /// The operator has set the address to listen at. Otherwise it is our entry in
  /// the list of members.
  bool is_listen_address = false;
  /// The list of members has no other member, so others may connect from any
  /// machine.
  bool is_alone = false;
  logger say{};
  lookup_function look_up = &look_up_address;
  tls_policy_ptr tls{};
  /// Called after `stop_listening`, when the ports are closed.
  std::function<void()> on_closed{};
};

/// Returns a transport over TCP, which works on the thread of the middleman.
///
/// Its `listen` blocks until the sockets are open, for at most a second. If the
/// host name has no address by then, it returns, and the transport listens as
/// soon as there is one. Its destructor stops accepting connections; existing
/// ones end with their owners.
/// @param sys Must have loaded the middleman.
std::shared_ptr<transport> make_tcp_transport(actor_system& sys,
                                              const tcp_settings& cfg = {});

} // namespace caf::raft
