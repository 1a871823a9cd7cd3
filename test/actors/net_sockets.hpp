#pragma once

#include "caf/raft/support/tcp_socket.hpp"

#include <doctest/doctest.h>

#include <sys/socket.h>

#include <poll.h>
#include <string>
#include <utility>

// Plain sockets, for tests that play the other side themselves.

namespace net {

using namespace caf::raft;

/// Waits until a socket is ready.
/// @param event `POLLIN` or `POLLOUT`.
inline void await(const tcp_socket& socket, short event) {
  constexpr int patience_ms = 20'000;
  pollfd wanted{socket.fd(), event, 0};
  REQUIRE(poll(&wanted, 1, patience_ms) == 1);
}

/// A free port of this machine. It refuses connections until `listen`.
inline tcp_listener free_port(const std::string& host = "127.0.0.1") {
  auto result = tcp_listener::bind({host + ":0"});
  REQUIRE(result);
  return std::move(*result);
}

/// Blocks until the connection is made, or refused.
inline tcp_socket raw_connection(const std::string& address) {
  auto result = begin_connect(address);
  REQUIRE(result);
  await(*result, POLLOUT);
  return std::move(*result);
}

inline bool accepts(const std::string& address) {
  auto socket = begin_connect(address);
  if (!socket)
    return false;
  await(*socket, POLLOUT);
  int code = 0;
  socklen_t size = sizeof(code);
  getsockopt(socket->fd(), SOL_SOCKET, SO_ERROR, &code, &size);
  return code == 0;
}

} // namespace net
