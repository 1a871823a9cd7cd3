#pragma once

#include <string_view>

namespace caf::raft {

/// Whether a numeric address can be reached from this machine only.
/// @param address `HOST:PORT`, with IPv6 addresses in brackets.
constexpr bool is_loopback(std::string_view address) {
  return address.starts_with("127.") || address.starts_with("[::1]")
         || address.starts_with("[::ffff:127.");
}

} // namespace caf::raft
