#pragma once

#include "caf/raft/data/renewal.hpp"
#include "caf/raft/time.hpp"

#include <algorithm>
#include <string>

namespace caf::raft {

/// Returns by how much another machine's clock is certainly ahead of ours; negative if it
/// is behind. That clock was read at some moment of a round trip, so a slow link or a
/// pause can hide a difference, but never feign one.
/// @param asked, answered Our clock at both ends of the round trip.
/// @pre No date is before 1970.
inline std::chrono::seconds clock_offset(wall_time asked, wall_time theirs,
                                         wall_time answered) {
  auto [first, last] = std::minmax(asked, answered);
  return std::chrono::duration_cast<std::chrono::seconds>(
    theirs - std::clamp(theirs, first, last));
}

/// Returns "5 s ahead of" or "3 hours behind".
inline std::string text_of_offset(timespan x) {
  auto size = std::chrono::abs(x);
  return (size < std::chrono::minutes(2)
            ? std::to_string(size / std::chrono::seconds(1)) + " s"
            : text_of_time(size))
         + (x > timespan{} ? " ahead of" : " behind");
}

} // namespace caf::raft
