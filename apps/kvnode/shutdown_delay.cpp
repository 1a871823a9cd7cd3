#include "kvnode/shutdown_delay.hpp"

#include "kvnode/tokens.hpp"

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
  std::ranges::copy(hash_of(resource), rest);
  raft::tcp_socket result{
    ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)};
  auto* generic = reinterpret_cast<const sockaddr*>(&address);
  if (attach(result.fd(), generic, sizeof(address)) != 0)
    return raft::tcp_socket{};
  return result;
}

/// Whether a listener has a client, or the other end of a connection is closed.
bool has_event(const raft::tcp_socket& socket) {
  pollfd wanted{socket.fd(), POLLIN, 0};
  return ::poll(&wanted, 1, 0) > 0;
}

} // namespace

shutdown_delay::shutdown_delay(std::vector<std::string> resources,
                               signal_waiter await_signal)
  : resources_(std::move(resources)),
    await_signal_(std::move(await_signal)) {
  // nop
}

bool shutdown_delay::await_predecessors(std::chrono::milliseconds limit) const {
  for (auto& x : resources_) {
    std::vector<raft::tcp_socket> connection;
    connection.push_back(socket_for(x, &::connect));
    if (connection.front().fd() >= 0 && !await_event(connection, limit))
      return false;
  }
  return true;
}

void shutdown_delay::wait(std::chrono::milliseconds delay) {
  for (auto& x : resources_)
    if (auto socket = socket_for(x, &::bind); ::listen(socket.fd(), 1) == 0)
      listeners_.push_back(std::move(socket));
  await_event(listeners_, delay);
}

/// Waits until one of the sockets has an event, at most for `limit`.
/// @returns False if a signal came first.
bool shutdown_delay::await_event(const std::vector<raft::tcp_socket>& sockets,
                                 std::chrono::milliseconds limit) const {
  auto end = std::chrono::steady_clock::now() + limit;
  while (std::chrono::steady_clock::now() < end
         && std::ranges::none_of(sockets, &has_event))
    if (await_signal_(socket_check_interval))
      return false;
  return true;
}

} // namespace kvnode
