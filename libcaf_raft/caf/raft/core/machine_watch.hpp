#pragma once

#include "caf/raft/time.hpp"
#include "caf/raft/types.hpp"

#include <algorithm>

namespace caf::raft::core {

/// Notices a state machine that applies nothing although entries wait for it, as when it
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

  /// @param released The last entry that the machine may apply.
  /// @returns Whether `is_stuck` has changed.
  bool look(index_t applied, index_t released, time_point now) {
    auto was_stuck = is_stuck_;
    if (applied >= released)
      stuck_at_ = never;
    else if (stuck_at_ == never || applied != applied_)
      stuck_at_ = now + patience_;
    applied_ = applied;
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
  index_t applied_;
  time_point stuck_at_ = never;
  bool is_stuck_ = false;
};

} // namespace caf::raft::core
