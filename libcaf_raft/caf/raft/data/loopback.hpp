#pragma once

#include <string_view>

namespace caf::raft {

/// Returns whether only this machine can connect to a numeric address.
/// @param address `HOST:PORT`, with IPv6 addresses in brackets.
constexpr bool is_loopback(std::string_view address) {
  return address.starts_with("127.") || address.starts_with("[::1]")
         || address.starts_with("[::ffff:127.");
}

} // namespace caf::raft
