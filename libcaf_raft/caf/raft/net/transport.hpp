#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/data/message.hpp"
#include "caf/raft/error.hpp"
#include "caf/raft/interfaces/actors.hpp"
#include "caf/raft/node_settings.hpp"
#include "caf/raft/time.hpp"
#include "caf/raft/wire/frame.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>

namespace caf::raft {

/// The timers of a connection. A `wake` has one of them as its generation.
enum connection_timer : uint64_t {
  /// The handshake must be complete.
  handshake_timer,
  /// The present round trip of the handshake must be complete.
  round_trip_timer,
  /// The other side must have read everything and closed.
  linger_timer,
  /// The other side must have read something.
  patience_timer,
  /// The N-th address of a name must have answered: this value plus N.
  address_timer,
};

/// Carries the bytes of a connection, over TCP or the simulated network. The
/// connection uses it through a `secure_stream`, which gets what arrives.
class byte_stream {
public:
  virtual ~byte_stream() = default;

  /// Queues a frame; never blocks.
  virtual void out(const wire::frame_ptr& frame) = 0;

  /// Queues encrypted bytes; never blocks.
  /// @param content The frame that ends with them; null if none does. Only those
  ///                who observe a simulated network look at it.
  virtual void out_sealed(bytes_view sealed, const wire::frame_ptr& content)
    = 0;

  /// How many queued bytes neither the other side nor the kernel has taken yet.
  /// A connection that stays above its limit is closed (docs/internals/wire.md).
  virtual size_t outstanding() const = 0;

  /// Closes once everything queued is written, or after a time limit.
  virtual void close() = 0;
};

/// A connection that we opened; it only sends frames. Sends `link_up` and
/// `link_down` to its owner, `link_down` last.
using outgoing_connection_actor = receiver_of<send_frame, wake, stop>;

/// Makes and accepts connections, over TCP or the simulated network.
class transport {
public:
  virtual ~transport() = default;

  /// Opens a connection. Never blocks and never throws: errors are reported by
  /// `link_down`.
  /// @param address `HOST:PORT`, IPv6 in brackets.
  /// @param me      The first message; `me.to` is the member that we expect
  ///                there.
  virtual outgoing_connection_actor
  connect(const std::string& address, const hello& me, peer_actor owner)
    = 0;

  /// Accepts connections, and reports each one that sends a hello to `owner`.
  /// @returns The address where we listen, with the chosen port if `address`
  ///          has port 0.
  virtual result_of<std::string>
  listen(const std::string& address, node_actor owner) = 0;

  /// Stops accepting connections.
  virtual void stop_listening() = 0;
};

} // namespace caf::raft
