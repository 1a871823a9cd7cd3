#pragma once

#include "caf/raft/support/tcp_socket.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>

namespace caf::raft::admin {

/// What became of reading or writing.
struct transfer {
  enum class state_t : uint8_t {
    /// There may be more to do.
    done,
    /// Nothing more can be done until the client has sent something.
    awaits_input,
    /// Nothing more can be done until the system takes more data.
    awaits_output,
    /// The client has finished sending. Only for reading.
    ended,
    /// The client has to encrypt, but does not. Reported once, when reading;
    /// then the connection is one without encryption.
    not_encrypted,
    /// The connection is lost.
    broken,
  };

  state_t state = state_t::done;
  /// How many bytes were read or written.
  size_t bytes = 0;
};

/// Sends and receives the bytes of one connection, without waiting. The socket
/// is closed with the stream.
///
/// During a handshake, `read` may await output, and `write` input. Either is then
/// repeated. A repeated `write` has the same bytes, perhaps more, and perhaps at
/// another address.
class http_stream {
public:
  virtual ~http_stream() = default;

  virtual int fd() const = 0;

  /// Reads what has arrived.
  /// @param to At least 16 KiB, so that a record of TLS fits.
  virtual transfer read(std::span<char> to) = 0;

  virtual transfer write(std::string_view bytes) = 0;

  /// Tells the client that nothing more will be sent.
  virtual void finish() = 0;

  /// Asks the client to speak HTTP/1.1, if the handshake has not begun.
  virtual void prefer_http_1() {
    // nop
  }

  /// Whether the client has to finish a handshake before it can send requests.
  virtual bool is_in_handshake() const {
    return false;
  }

  /// After `broken`: why the handshake has failed, in words that the client cannot choose.
  /// Empty if the connection was only lost.
  virtual std::string refusal() const {
    return {};
  }

  // As in `connection_facts`.
  std::string certified_name;
  bool only_monitors = false;
  bool only_routes = false;
};

/// Makes a stream for a socket that was accepted.
using stream_opener
  = std::function<std::unique_ptr<http_stream>(tcp_socket socket)>;

/// Sends and receives without encryption.
std::unique_ptr<http_stream> open_plain_stream(tcp_socket socket);

/// Returns the numeric `HOST:PORT` of the other end of a socket, also after that
/// has reset the connection; empty if it has none.
std::string peer_address(int fd);

/// The same for our end.
std::string local_address(int fd);

} // namespace caf::raft::admin
