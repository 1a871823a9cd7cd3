#pragma once

#include "caf/raft/detail/owned_descriptor.hpp"
#include "caf/raft/error.hpp"

#include <string>
#include <vector>

// The socket functions for connections and listeners. Independent of CAF.

namespace caf::raft {

using tcp_socket = detail::owned_descriptor;

/// The parts of `HOST:PORT`, without the brackets of IPv6.
struct host_and_port {
  std::string host;
  std::string port;
};

/// @returns `invalid_argument` if `parse_address` refuses it.
result_of<host_and_port> split_address(const std::string& address);

/// Returns the usual form of a numeric `HOST:PORT`, IPv6 in brackets; empty for
/// a name or an invalid address. Never blocks.
std::string numeric_address(const std::string& address);

/// Resolves `HOST:PORT`, where HOST may be a name. May block for many seconds.
/// @returns At least one numeric address, each once.
result_of<std::vector<std::string>> look_up_address(const std::string& address);

/// Parses addresses with commas between them. Only the first may have a name.
/// @returns At least one.
result_of<std::vector<std::string>>
parse_listen_addresses(const std::string& list);

/// Adds `[::]` for each `0.0.0.0`, unless there is an address of IPv6 with that port. Leaves
/// out the addresses that another one covers.
/// @param addresses Numeric.
std::vector<std::string>
with_both_families(const std::vector<std::string>& addresses);

/// The sockets that accept connections: one for each address.
class tcp_listener {
public:
  /// Binds to all of these numeric addresses, except those of a family that
  /// this machine does not support. Of several with port 0, only the first that
  /// works is bound, except that the two wildcards get the same port. Clients are refused until `listen`.
  /// @param needed Fails if the machine lacks one of these, instead of leaving it out.
  static result_of<tcp_listener>
  bind(const std::vector<std::string>& addresses,
       const std::vector<std::string>& needed = {});

  /// Starts to queue incoming connections, up to `backlog` at each address.
  result_of<done> listen(int backlog) const;

  /// Transfers ownership of the sockets to the caller.
  std::vector<int> release();

  /// The addresses that are bound, at least one: numeric, with their ports.
  const std::vector<std::string>& addresses() const {
    return addresses_;
  }

  /// The port of the first address.
  std::string port() const;

private:
  tcp_listener() = default;

  std::vector<tcp_socket> sockets_;
  std::vector<std::string> addresses_;
};

/// Starts to connect; does not wait for the result.
/// @param address Numeric `HOST:PORT`.
result_of<tcp_socket> begin_connect(const std::string& address);

/// Resolves `HOST:PORT`, and connects to its addresses in turn. May block for
/// many seconds.
/// @param patience_ms How long a machine may take to accept a connection.
/// @returns The first address that accepts connections.
result_of<std::vector<std::string>>
find_open_address(int patience_ms, const std::string& address);

/// Makes the system close the connection within seconds if the other side stops
/// acknowledging data or keep-alive probes. Otherwise a connection that was cut
/// by a partition can stay silent for minutes after the partition has ended.
void watch_liveness(int fd);

} // namespace caf::raft
