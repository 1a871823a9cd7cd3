#include "caf/raft/node_address.hpp"

#include "caf/raft/support/tcp_socket.hpp"
#include "caf/raft/wire/frame.hpp"

#include <fmt/format.h>

#include <arpa/inet.h>
#include <netinet/in.h>

namespace caf::raft {

namespace {

failure bad_address(std::string_view text, const char* reason) {
  return {errc::invalid_argument,
          fmt::format("'{}' is not a valid address: {}. Expected HOST:PORT or "
                      "http://HOST:PORT, with IPv6 addresses in brackets",
                      text, reason)};
}

/// Whether this is an IPv4 address, or can be the name of a host. Names of
/// containers may have a `_`.
bool is_name_or_ipv4(std::string_view host) {
  constexpr std::string_view allowed = "0123456789.-_"
                                       "abcdefghijklmnopqrstuvwxyz"
                                       "ABCDEFGHIJKLMNOPQRSTUVWXYZ";
  if (host.empty() || host.find_first_not_of(allowed) != host.npos)
    return false;
  // 10.0.0.256 is neither.
  auto is_number = host.find('.') != host.npos
                   && host.find_first_not_of("0123456789.") == host.npos;
  in_addr parsed{};
  return !is_number || inet_aton(std::string{host}.c_str(), &parsed) != 0;
}

/// Whether this is an IPv6 address, perhaps with a zone: `fe80::1%eth0`.
bool is_ipv6(std::string_view host) {
  auto mark = host.find('%');
  std::string number{host.substr(0, mark)};
  in6_addr parsed{};
  return number.find('\0') == number.npos
         && inet_pton(AF_INET6, number.c_str(), &parsed) == 1
         && (mark == host.npos || is_name_or_ipv4(host.substr(mark + 1)));
}

} // namespace

result_of<std::string> parse_address(std::string_view text) {
  auto rest = text;
  constexpr std::string_view scheme = "http://";
  if (rest.starts_with(scheme))
    rest.remove_prefix(scheme.size());
  if (rest.ends_with('/'))
    rest.remove_suffix(1);
  if (rest.size() > wire::max_address_size)
    return bad_address(text, "it is too long");
  auto colon = rest.rfind(':');
  if (colon == std::string_view::npos)
    return bad_address(text, "the port is missing");
  auto host = rest.substr(0, colon);
  auto port = rest.substr(colon + 1);
  if (host.empty())
    return bad_address(text, "the host is missing");
  if (host == "*")
    host = "0.0.0.0";
  auto has_brackets = host.front() == '[' && host.back() == ']';
  auto bare = has_brackets ? host.substr(1, host.size() - 2) : host;
  if (!is_name_or_ipv4(bare) && !(has_brackets && is_ipv6(bare)))
    return bad_address(text, "the host is malformed");
  if (port.empty() || port.size() > 5
      || port.find_first_not_of("0123456789") != std::string_view::npos
      || std::stoul(std::string{port}) > 65535)
    return bad_address(text, "the port is not a number up to 65535");
  return fmt::format("{}:{}", host, port);
}

bool is_wildcard(std::string_view address) {
  // There are many ways to write it: 0, 0.0, ::0.
  auto text = numeric_address(std::string{address});
  auto host = text.substr(0, text.rfind(':'));
  return host == "0.0.0.0" || host == "[::]" || host == "[::ffff:0.0.0.0]";
}

} // namespace caf::raft
