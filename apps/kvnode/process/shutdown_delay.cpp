#include "kvnode/process/shutdown_delay.hpp"

#include <caf/raft/http/tokens.hpp>

#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <algorithm>
#include <string_view>
#include <utility>

namespace kvnode {

namespace {

/// How often the sockets are checked.
constexpr auto socket_check_interval = std::chrono::milliseconds(10);

/// How many connections may wait at a listener.
constexpr int backlog = 128;

/// Makes a socket, and binds or connects it to the address for a resource.
/// @returns An invalid one if that fails.
raft::tcp_socket socket_for(const std::string& resource,
                            int (*attach)(int, const sockaddr*, socklen_t)) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  // The first byte stays zero: such an address is no file. A path could be too
  // long for it.
  auto* rest = std::ranges::copy(std::string_view{"kvnode-shutdown-"},
                                 address.sun_path + 1)
                 .out;
  std::ranges::copy(raft::admin::hash_of(resource), rest);
  raft::tcp_socket result{
    ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)};
  auto* generic = reinterpret_cast<const sockaddr*>(&address);
  if (attach(result.fd(), generic, sizeof(address)) != 0)
    return raft::tcp_socket{};
  return result;
}

/// Whether the other end of a connection is closed.
bool is_closed(const raft::tcp_socket& socket) {
  pollfd wanted{socket.fd(), POLLIN, 0};
  return ::poll(&wanted, 1, 0) > 0;
}

} // namespace

shutdown_delay::shutdown_delay(std::vector<std::string> resources,
                               signal_waiter await_signal,
                               std::vector<uid_t> trusted)
  : resources_(std::move(resources)),
    await_signal_(std::move(await_signal)),
    trusted_(std::move(trusted)) {
  // nop
}

bool shutdown_delay::await_predecessors(
  std::chrono::milliseconds limit, const std::function<void()>& on_wait) const {
  std::vector<raft::tcp_socket> connections;
  for (auto& x : resources_)
    if (auto socket = socket_for(x, &::connect); is_trusted(socket))
      connections.push_back(std::move(socket));
  if (!connections.empty())
    on_wait();
  return await([&] { return std::ranges::all_of(connections, &is_closed); },
               limit);
}

void shutdown_delay::begin() {
  for (auto& x : resources_)
    if (auto socket = socket_for(x, &::bind);
        ::listen(socket.fd(), backlog) == 0)
      listeners_.push_back(std::move(socket));
}

void shutdown_delay::wait(std::chrono::milliseconds delay) {
  await([this] { return accept_successor(); }, delay);
}

/// Whether there is a connection, and a trusted user has its other end.
bool shutdown_delay::is_trusted(const raft::tcp_socket& connection) const {
  ucred peer{};
  socklen_t size = sizeof(peer);
  return ::getsockopt(connection.fd(), SOL_SOCKET, SO_PEERCRED, &peer, &size)
           == 0
         && std::ranges::count(trusted_, peer.uid) > 0;
}

/// Closes waiting connections until one is that of a trusted user.
/// @returns Whether there is such a one.
bool shutdown_delay::accept_successor() {
  for (auto& x : listeners_) {
    for (int i = 0; i < backlog; ++i) {
      successor_
        = raft::tcp_socket{::accept4(x.fd(), nullptr, nullptr, SOCK_CLOEXEC)};
      if (successor_.fd() < 0)
        break;
      if (is_trusted(successor_))
        return true;
      successor_ = raft::tcp_socket{};
    }
  }
  return false;
}

/// Waits until a condition holds, at most for `limit`.
/// @returns False if a signal came first.
bool shutdown_delay::await(const std::function<bool()>& condition,
                           std::chrono::milliseconds limit) const {
  auto end = std::chrono::steady_clock::now() + limit;
  while (std::chrono::steady_clock::now() < end && !condition())
    if (await_signal_(socket_check_interval))
      return false;
  return true;
}

} // namespace kvnode
