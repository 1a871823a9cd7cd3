#pragma once

#include <chrono>
#include <cstdint>

namespace kvnode {

/// The ways in which clients become users at a member.
struct login_settings {
  std::chrono::milliseconds session_time = std::chrono::minutes(5);
  /// As bcrypt counts it: one more doubles the time of a hash.
  unsigned password_cost = 10;
  /// A client without a token is the user that its certificate names.
  bool by_certificate = false;
  /// The time of a session does not begin again when it is used.
  bool has_fixed_sessions = false;

  uint64_t session_seconds() const {
    return static_cast<uint64_t>(session_time / std::chrono::seconds(1));
  }
};

} // namespace kvnode
