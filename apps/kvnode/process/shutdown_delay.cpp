#include "kvnode/process/shutdown_delay.hpp"

#include <caf/raft/http/tokens.hpp>

#include <poll.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <optional>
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

/// Returns nothing if there is no connection.
std::optional<ucred> peer_of(const raft::tcp_socket& connection) {
  ucred peer{};
  socklen_t size = sizeof(peer);
  if (::getsockopt(connection.fd(), SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0)
    return std::nullopt;
  return peer;
}

/// Returns a descriptor that becomes readable when the peer has released everything. A process
/// that exits may close the connection before its ports, so its end counts if we can see that.
raft::tcp_socket end_of_peer(raft::tcp_socket connection) {
  auto pid = peer_of(connection).value_or(ucred{}).pid;
  auto fd = pid > 0 && pid != ::getpid() ? ::syscall(SYS_pidfd_open, pid, 0)
                                         : -1;
  return fd >= 0 ? raft::tcp_socket{static_cast<int>(fd)}
                 : std::move(connection);
}

/// Whether the other end of a connection is closed, or a process has ended.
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
      connections.push_back(end_of_peer(std::move(socket)));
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
  auto peer = peer_of(connection);
  return peer && std::ranges::count(trusted_, peer->uid) > 0;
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
