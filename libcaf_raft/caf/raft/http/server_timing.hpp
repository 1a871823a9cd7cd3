#pragma once

#include "caf/raft/stage_times.hpp"
#include "caf/raft/time.hpp"

#include <string>

namespace caf::raft::admin {

/// Where the time of a request has gone.
struct server_timing {
  /// When its last bytes arrived, or later ones if more were received before it was
  /// parsed.
  time_point arrived{};
  /// When it was parsed.
  time_point taken{};
  /// Those of its last request to the group.
  stage_times stages{};

  /// Returns the value of a Server-Timing header: the stages until `now`, in
  /// milliseconds. Stages that took no time are left out.
  std::string text(time_point now) const;
};

} // namespace caf::raft::admin
