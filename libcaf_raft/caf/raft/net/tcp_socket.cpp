#include "caf/raft/net/tcp_socket.hpp"

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <unistd.h>

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <memory>
#include <string_view>
#include <system_error>
#include <utility>

namespace caf::raft {

namespace {

/// A silent connection is probed at this interval, up to `probes` times.
constexpr int seconds_to_probe = 1;
constexpr int probes = 3;

/// Data that was not acknowledged for this long ends the connection. So does
/// this much silence, whatever the number of probes: all must fit in.
constexpr int unacknowledged_limit_ms = (probes + 1) * seconds_to_probe * 1000;

std::string error_text() {
  return std::generic_category().message(errno);
}

void set_option(int fd, int level, int name, int value) {
  // Ignore errors: a connection also works without these options.
  static_cast<void>(setsockopt(fd, level, name, &value, sizeof(value)));
}

struct free_addresses {
  void operator()(addrinfo* ptr) const {
    freeaddrinfo(ptr);
  }
};

result_of<std::vector<socket_address>> look_up(const std::string& address,
                                               int flags) {
  auto parts = split_address(address);
  if (!parts)
    return parts.error();
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = flags | AI_NUMERICSERV;
  addrinfo* first = nullptr;
  if (auto code = getaddrinfo(parts->host.c_str(), parts->port.c_str(), &hints,
                              &first))
    return failure{errc::invalid_argument,
                   fmt::format("no address for '{}': {}", parts->host,
                               code == EAI_SYSTEM ? error_text()
                                                  : gai_strerror(code))};
  std::unique_ptr<addrinfo, free_addresses> owner{first};
  std::vector<socket_address> result;
  for (auto* i = first; i != nullptr; i = i->ai_next) {
    auto& x = result.emplace_back();
    std::memcpy(&x.storage, i->ai_addr, i->ai_addrlen);
    x.size = i->ai_addrlen;
  }
  return result;
}

/// The error that a socket call has left in `errno`: `invalid_argument` if this
/// machine does not have the address or its family, else `rejected`.
failure socket_failure() {
  auto is_missing = errno == EADDRNOTAVAIL || errno == EAFNOSUPPORT;
  return {is_missing ? errc::invalid_argument : errc::rejected, error_text()};
}

result_of<tcp_socket> open_socket(const socket_address& address) {
  auto fd = socket(address.storage.ss_family,
                   SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (fd < 0)
    return socket_failure();
  return tcp_socket{fd};
}

const sockaddr* raw(const socket_address& address) {
  return reinterpret_cast<const sockaddr*>(&address.storage);
}

/// @param only_v6 Whether an IPv6 socket refuses IPv4 connections.
result_of<tcp_socket> bind_socket(const socket_address& at, bool only_v6) {
  auto result = open_socket(at);
  if (!result)
    return result;
  set_option(result->fd(), SOL_SOCKET, SO_REUSEADDR, 1);
  if (only_v6 && at.storage.ss_family == AF_INET6)
    set_option(result->fd(), IPPROTO_IPV6, IPV6_V6ONLY, 1);
  if (bind(result->fd(), raw(at), at.size) != 0)
    return socket_failure();
  return result;
}

/// The address that a socket is bound to.
std::string bound_address(const tcp_socket& socket) {
  socket_address result;
  socklen_t size = sizeof(result.storage);
  if (getsockname(socket.fd(), reinterpret_cast<sockaddr*>(&result.storage),
                  &size)
      == 0)
    result.size = size;
  return to_string(result);
}

} // namespace

// -- tcp_socket ---------------------------------------------------------------

tcp_socket& tcp_socket::operator=(tcp_socket&& other) noexcept {
  std::swap(fd_, other.fd_);
  return *this;
}

tcp_socket::~tcp_socket() {
  if (fd_ >= 0)
    close(fd_);
}

int tcp_socket::release() {
  return std::exchange(fd_, -1);
}

// -- addresses ----------------------------------------------------------------

result_of<host_and_port> split_address(const std::string& address) {
  auto bad = failure{errc::invalid_argument,
                     fmt::format("'{}' is not a valid address. Expected "
                                 "HOST:PORT",
                                 address)};
  auto colon = address.rfind(':');
  if (colon == std::string::npos || colon == 0 || colon + 1 == address.size())
    return bad;
  auto host = address.substr(0, colon);
  auto port = address.substr(colon + 1);
  if (port.find_first_not_of("0123456789") != std::string::npos
      || port.size() > 5 || std::stoul(port) > 65535)
    return bad;
  if (host.front() == '[' && host.back() == ']')
    host = host.substr(1, host.size() - 2);
  else if (host.find(':') != std::string::npos)
    return bad;
  return host_and_port{std::move(host), std::move(port)};
}

result_of<socket_address> numeric_address(const std::string& address) {
  auto found = look_up(address, AI_NUMERICHOST);
  if (!found)
    return found.error();
  return found->front();
}

result_of<std::vector<std::string>>
look_up_address(const std::string& address) {
  auto found = look_up(address, 0);
  if (!found)
    return found.error();
  std::vector<std::string> result;
  // /etc/hosts may list an address twice, but only one socket can listen there.
  for (auto& x : *found)
    if (std::find(result.begin(), result.end(), to_string(x)) == result.end())
      result.push_back(to_string(x));
  return result;
}

std::string to_string(const socket_address& address) {
  char host[NI_MAXHOST];
  char port[NI_MAXSERV];
  if (getnameinfo(raw(address), address.size, host, sizeof(host), port,
                  sizeof(port), NI_NUMERICHOST | NI_NUMERICSERV)
      != 0)
    return {};
  auto is_v6 = std::string_view{host}.find(':') != std::string_view::npos;
  return is_v6 ? fmt::format("[{}]:{}", host, port)
               : fmt::format("{}:{}", host, port);
}

// -- listening ----------------------------------------------------------------

result_of<tcp_listener>
tcp_listener::bind(const std::vector<std::string>& addresses) {
  std::vector<tcp_socket> result;
  failure missing{errc::invalid_argument, "no address to listen at"};
  for (auto& x : addresses) {
    auto at = numeric_address(x);
    if (!at)
      return at.error();
    // Otherwise an IPv6 socket for all interfaces would also take the port of
    // the IPv4 socket.
    auto socket = bind_socket(*at, addresses.size() > 1);
    if (socket) {
      result.push_back(std::move(*socket));
      if (x.ends_with(":0"))
        break;
    } else if (socket.error().code == errc::invalid_argument) {
      missing = {errc::invalid_argument,
                 fmt::format("this machine does not have the address {}", x)};
    } else {
      return socket.error();
    }
  }
  if (result.empty())
    return missing;
  return tcp_listener{std::move(result)};
}

tcp_listener::tcp_listener(std::vector<tcp_socket> sockets)
  : sockets_(std::move(sockets)) {
  for (auto& x : sockets_)
    addresses_.push_back(bound_address(x));
}

result_of<done> tcp_listener::listen(int backlog) const {
  for (auto& x : sockets_)
    if (::listen(x.fd(), backlog) != 0)
      return failure{errc::rejected, error_text()};
  return done{};
}

std::string tcp_listener::port() const {
  auto& address = addresses_.front();
  return address.substr(address.rfind(':') + 1);
}

std::vector<int> tcp_listener::release() {
  std::vector<int> result;
  for (auto& x : sockets_)
    result.push_back(x.release());
  sockets_.clear();
  return result;
}

// -- connecting ---------------------------------------------------------------

result_of<tcp_socket> begin_connect(const socket_address& to) {
  auto result = open_socket(to);
  if (!result)
    return result;
  if (connect(result->fd(), raw(to), to.size) != 0 && errno != EINPROGRESS)
    return failure{errc::rejected, error_text()};
  watch_liveness(result->fd());
  return result;
}

void watch_liveness(int fd) {
  set_option(fd, SOL_SOCKET, SO_KEEPALIVE, 1);
#ifdef TCP_KEEPIDLE
  set_option(fd, IPPROTO_TCP, TCP_KEEPIDLE, seconds_to_probe);
  set_option(fd, IPPROTO_TCP, TCP_KEEPINTVL, seconds_to_probe);
  set_option(fd, IPPROTO_TCP, TCP_KEEPCNT, probes);
#endif
#ifdef TCP_USER_TIMEOUT
  set_option(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, unacknowledged_limit_ms);
#endif
}

} // namespace caf::raft
