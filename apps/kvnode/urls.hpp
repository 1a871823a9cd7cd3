#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace kvnode {

struct server_url {
  /// `HOST:PORT`, as `raft::parse_address` returns it.
  std::string address;
  bool uses_tls = false;

  /// Without the brackets of IPv6.
  std::string host() const;
};

/// Parses `http://HOST:PORT` or `https://HOST:PORT`.
std::optional<server_url> parse_url(std::string_view text);

} // namespace kvnode
