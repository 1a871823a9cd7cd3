#include "caf/raft/support/tcp_socket.hpp"

#include "caf/raft/node_address.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <cerrno>
#include <memory>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <system_error>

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

/// Returns the first address of a list.
result_of<std::shared_ptr<addrinfo>> look_up(const std::string& address,
                                             int flags) {
  auto parts = split_address(address);
  if (!parts)
    return parts.error();
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = flags | AI_NUMERICSERV;
  // A URL has `%25` before the interface of a link-local address.
  if (auto at = parts->host.find("%25");
      at != std::string::npos && at + 3 < parts->host.size()
      && std::isalpha(static_cast<unsigned char>(parts->host[at + 3])) != 0)
    parts->host.erase(at + 1, 2);
  addrinfo* first = nullptr;
  if (auto code = getaddrinfo(parts->host.c_str(), parts->port.c_str(), &hints,
                              &first))
    return failure{errc::invalid_argument,
                   fmt::format("no address for '{}': {}", parts->host,
                               code == EAI_SYSTEM ? error_text()
                                                  : gai_strerror(code))};
  return std::shared_ptr<addrinfo>{first, &freeaddrinfo};
}

/// Numeric `HOST:PORT`, IPv6 in brackets.
std::string address_text(const sockaddr* address, socklen_t size) {
  char host[NI_MAXHOST];
  char port[NI_MAXSERV];
  if (getnameinfo(address, size, host, sizeof(host), port, sizeof(port),
                  NI_NUMERICHOST | NI_NUMERICSERV)
      != 0)
    return {};
  return address->sa_family == AF_INET6 ? fmt::format("[{}]:{}", host, port)
                                        : fmt::format("{}:{}", host, port);
}

/// The error that a socket call has left in `errno`: `invalid_argument` if this
/// machine does not have the address or its family, else `rejected`.
failure socket_failure() {
  auto is_missing = errno == EADDRNOTAVAIL || errno == EAFNOSUPPORT;
  return {is_missing ? errc::invalid_argument : errc::rejected, error_text()};
}

result_of<tcp_socket> open_socket(int family) {
  auto fd = socket(family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (fd < 0)
    return socket_failure();
  return tcp_socket{fd};
}

/// @param only_v6 Makes an IPv6 socket refuse IPv4 connections.
result_of<tcp_socket> bind_socket(const addrinfo& at, bool only_v6) {
  auto result = open_socket(at.ai_family);
  if (!result)
    return result;
  set_option(result->fd(), SOL_SOCKET, SO_REUSEADDR, 1);
  // The default depends on the machine.
  if (at.ai_family == AF_INET6)
    set_option(result->fd(), IPPROTO_IPV6, IPV6_V6ONLY, only_v6 ? 1 : 0);
  if (bind(result->fd(), at.ai_addr, at.ai_addrlen) != 0)
    return socket_failure();
  return result;
}

/// The address that a socket is bound to.
std::string bound_address(const tcp_socket& socket) {
  sockaddr_storage storage{};
  socklen_t size = sizeof(storage);
  auto* address = reinterpret_cast<sockaddr*>(&storage);
  if (getsockname(socket.fd(), address, &size) != 0)
    return {};
  return address_text(address, size);
}

std::string port_in(const std::string& address) {
  return address.substr(address.rfind(':') + 1);
}

/// Whether there is an address of that family with this port.
bool has_family(const std::vector<std::string>& addresses, bool is_v6,
                const std::string& port) {
  return std::ranges::any_of(addresses, [&](auto& x) {
    return x.starts_with('[') == is_v6 && port_in(x) == port;
  });
}

} // namespace

// -- addresses ----------------------------------------------------------------

result_of<host_and_port> split_address(const std::string& address) {
  auto valid = parse_address(address);
  if (!valid)
    return valid.error();
  auto colon = valid->rfind(':');
  auto host = valid->starts_with('[') ? valid->substr(1, colon - 2)
                                      : valid->substr(0, colon);
  return host_and_port{std::move(host), valid->substr(colon + 1)};
}

std::string numeric_address(const std::string& address) {
  auto found = look_up(address, AI_NUMERICHOST);
  return found ? address_text((*found)->ai_addr, (*found)->ai_addrlen) : "";
}

result_of<std::vector<std::string>>
look_up_address(const std::string& address) {
  auto found = look_up(address, 0);
  if (!found)
    return found.error();
  std::vector<std::string> result;
  for (auto* i = found->get(); i != nullptr; i = i->ai_next) {
    auto text = address_text(i->ai_addr, i->ai_addrlen);
    // /etc/hosts may list an address twice, but only one socket can listen there.
    if (std::ranges::find(result, text) == result.end())
      result.push_back(text);
  }
  return result;
}

// -- listening ----------------------------------------------------------------

result_of<std::vector<std::string>>
parse_listen_addresses(const std::string& list) {
  std::vector<std::string> result;
  for (size_t at = 0; at <= list.size();) {
    auto end = std::min(list.find(',', at), list.size());
    auto address = parse_address(std::string_view{list}.substr(at, end - at));
    if (!address)
      return address.error();
    if (at > 0 && numeric_address(*address).empty())
      return failure{errc::invalid_argument,
                     fmt::format("{} is not valid. Of several addresses to "
                                 "listen at, only the first may have a name",
                                 *address)};
    result.push_back(*address);
    at = end + 1;
  }
  return result;
}

std::vector<std::string>
with_both_families(const std::vector<std::string>& addresses) {
  std::vector<std::string> result;
  for (const auto& x : addresses) {
    auto wildcard = (x.starts_with('[') ? "[::]:" : "0.0.0.0:") + port_in(x);
    if (std::ranges::count(result, x) > 0
        || (x != wildcard && std::ranges::count(addresses, wildcard) > 0))
      continue;
    result.push_back(x);
    if (x.starts_with("0.0.0.0:") && !has_family(addresses, true, port_in(x)))
      result.push_back("[::]:" + port_in(x));
  }
  return result;
}

result_of<tcp_listener>
tcp_listener::bind(const std::vector<std::string>& addresses,
                   const std::vector<std::string>& needed) {
  tcp_listener result;
  failure missing{errc::invalid_argument, "no address to listen at"};
  for (auto& x : addresses) {
    auto is_free_port = x.ends_with(":0") && !result.sockets_.empty();
    if (is_free_port
        && (x != "[::]:0"
            || !result.addresses_.front().starts_with("0.0.0.0:")))
      continue;
    auto at = look_up(is_free_port ? "[::]:" + result.port() : x,
                      AI_NUMERICHOST);
    if (!at)
      return at.error();
    // Otherwise an IPv6 socket for all interfaces would also take the port of
    // the IPv4 socket.
    auto socket = bind_socket(**at, has_family(addresses, false, port_in(x)));
    if (socket) {
      result.addresses_.push_back(bound_address(*socket));
      result.sockets_.push_back(std::move(*socket));
    } else if (is_free_port) {
      continue;
    } else if (socket.error().code == errc::invalid_argument) {
      missing = {errc::invalid_argument,
                 fmt::format("this machine does not have the address {}", x)};
      if (std::ranges::count(needed, x) > 0 && !x.starts_with("[::]:"))
        return missing;
    } else {
      return socket.error();
    }
  }
  if (result.sockets_.empty())
    return missing;
  return result;
}

result_of<done> tcp_listener::listen(int backlog) const {
  for (auto& x : sockets_)
    if (::listen(x.fd(), backlog) != 0)
      return failure{errc::rejected, error_text()};
  return done{};
}

std::string tcp_listener::port() const {
  return port_in(addresses_.front());
}

std::vector<int> tcp_listener::release() {
  std::vector<int> result;
  for (auto& x : std::exchange(sockets_, {}))
    result.push_back(x.release());
  return result;
}

// -- connecting ---------------------------------------------------------------

result_of<tcp_socket> begin_connect(const std::string& address) {
  auto found = look_up(address, AI_NUMERICHOST);
  if (!found)
    return found.error();
  auto& to = **found;
  auto result = open_socket(to.ai_family);
  if (!result)
    return result;
  if (connect(result->fd(), to.ai_addr, to.ai_addrlen) != 0
      && errno != EINPROGRESS)
    return failure{errc::rejected, error_text()};
  watch_liveness(result->fd());
  return result;
}

result_of<std::vector<std::string>>
find_open_address(int patience_ms, const std::string& address) {
  auto found = look_up_address(address);
  if (!found)
    return found;
  for (auto& x : *found) {
    auto socket = begin_connect(x);
    // After a failure, the socket also reports an error or a hang-up.
    pollfd wanted{socket ? socket->fd() : -1, POLLOUT, 0};
    if (socket && poll(&wanted, 1, patience_ms) == 1
        && wanted.revents == POLLOUT)
      return std::vector{x};
  }
  return failure{errc::rejected, "no connection was accepted"};
}

void watch_liveness(int fd) {
  set_option(fd, SOL_SOCKET, SO_KEEPALIVE, 1);
  set_option(fd, IPPROTO_TCP, TCP_KEEPIDLE, seconds_to_probe);
  set_option(fd, IPPROTO_TCP, TCP_KEEPINTVL, seconds_to_probe);
  set_option(fd, IPPROTO_TCP, TCP_KEEPCNT, probes);
  set_option(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, unacknowledged_limit_ms);
}

} // namespace caf::raft
