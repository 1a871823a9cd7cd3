#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace kvctl {

/// The HTTP address of a member.
struct endpoint {
  /// A name or an IP address, without brackets.
  std::string host;
  uint16_t port = 0;
  /// Whether the member wants TLS: `https://`.
  bool has_tls = false;

  bool operator==(const endpoint&) const = default;
};

/// Returns `HOST:PORT`, with IPv6 addresses in brackets.
std::string to_string(const endpoint& x);

/// Parses `HOST`, `HOST:PORT`, `http://HOST:PORT/` or `https://HOST:PORT/`.
/// @param default_port The port of `HOST`; zero: it is not allowed.
std::optional<endpoint> parse_endpoint(std::string_view text,
                                       uint16_t default_port = 0);

} // namespace kvctl
