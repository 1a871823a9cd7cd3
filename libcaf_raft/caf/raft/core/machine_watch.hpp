#pragma once

#include "caf/raft/time.hpp"

#include <algorithm>
#include <cstdint>

namespace caf::raft::core {

/// Notices a state machine that makes no progress although work waits for it, as when it
/// waits for a disk of its own. Such a member stores and votes as usual, so nobody else
/// can tell. No rule of safety depends on this.
class machine_watch {
public:
  explicit machine_watch(timespan election_timeout)
    : patience_(10
                * std::clamp<timespan>(election_timeout,
                                       std::chrono::seconds(1),
                                       std::chrono::hours(24))) {
    // nop
  }

  /// @param steps Changes with each entry, query or piece of a snapshot that it completes.
  /// @returns Whether `is_stuck` has changed.
  bool look(bool has_work, uint64_t steps, time_point now) {
    auto was_stuck = is_stuck_;
    if (!has_work)
      stuck_at_ = never;
    else if (stuck_at_ == never || steps != steps_)
      stuck_at_ = now + patience_;
    steps_ = steps;
    is_stuck_ = now >= stuck_at_;
    return is_stuck_ != was_stuck;
  }

  bool is_stuck() const {
    return is_stuck_;
  }

  /// Returns when to look again if nothing happens.
  time_point next_look() const {
    return is_stuck_ ? never : stuck_at_;
  }

private:
  static constexpr auto never = time_point::max();

  timespan patience_;
  uint64_t steps_ = 0;
  time_point stuck_at_ = never;
  bool is_stuck_ = false;
};

} // namespace caf::raft::core
