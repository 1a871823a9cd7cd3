#pragma once

#include <chrono>

namespace kvnode {

/// The ways in which clients become users at a member.
struct login_settings {
  std::chrono::milliseconds session_time = std::chrono::minutes(5);
  /// As bcrypt counts it: one more doubles the time of a hash.
  unsigned password_cost = 10;
  /// A client without a token is the user that its certificate names.
  bool by_certificate = false;
};

} // namespace kvnode
