#pragma once

#include "caf/raft/time.hpp"

#include <algorithm>
#include <string>

namespace caf::raft {

/// Whether a certificate should be renewed: a third of its lifetime is left, or
/// 30 days.
/// @param left Negative once it has expired.
inline bool should_renew(timespan lifetime, timespan left) {
  return left < std::min<timespan>(lifetime / 3, std::chrono::days(30));
}

/// Returns a time for people, rounded down: "12 days", "30 hours", "5 minutes".
inline std::string text_of_time(timespan x) {
  using namespace std::chrono;
  if (x >= days(2))
    return std::to_string(x / days(1)) + " days";
  if (x >= hours(2))
    return std::to_string(x / hours(1)) + " hours";
  return std::to_string(x / minutes(1)) + " minutes";
}

} // namespace caf::raft
