#include "kvctl/http/endpoint.hpp"

#include "kvnode/text.hpp"

#include <fmt/format.h>

namespace kvctl {

std::string to_string(const endpoint& x) {
  auto is_ipv6 = x.host.find(':') != x.host.npos;
  return is_ipv6 ? fmt::format("[{}]:{}", x.host, x.port)
                 : fmt::format("{}:{}", x.host, x.port);
}

std::optional<endpoint> parse_endpoint(std::string_view text,
                                       uint16_t default_port) {
  text = kvnode::trimmed(text);
  auto has_tls = text.starts_with("https://");
  if (has_tls || text.starts_with("http://"))
    text.remove_prefix(text.find("://") + 3);
  if (text.ends_with('/'))
    text.remove_suffix(1);
  if (!kvnode::is_host(text))
    return std::nullopt;
  // The colons within an IPv6 address do not begin a port.
  auto is_literal = text.starts_with('[');
  auto colon = text.find(':', is_literal ? text.find(']') : 0);
  auto host = text.substr(0, colon);
  uint64_t port = default_port;
  if (colon != text.npos)
    port = kvnode::parse_number(text.substr(colon + 1)).value_or(0);
  if (host.empty() || port == 0 || port > 65535)
    return std::nullopt;
  if (is_literal)
    host = host.substr(1, host.size() - 2);
  return endpoint{std::string{host}, static_cast<uint16_t>(port), has_tls};
}

} // namespace kvctl
