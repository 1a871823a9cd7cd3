#pragma once

#include "caf/raft/actor.hpp"
#include "caf/raft/time.hpp"

#include <cstdint>

namespace caf::raft {

/// Wakes an actor at the earliest of its deadlines. A timer cannot be cancelled, so the
/// alarm sets one only for an earlier time, and recognizes those that it has replaced.
/// @tparam Message The actor's message to itself, with the one field `generation`.
template <class Message>
class alarm {
public:
  /// Returns when the alarm rings; `time_point::max()` if it is not set.
  time_point due() const {
    return due_;
  }

  /// Lets the alarm ring at this time, unless it is set for an earlier one.
  void ring_by(scheduled_actor* self, time_point when) {
    if (when >= due_)
      return;
    due_ = when;
    wake_at(self, when, Message{++generation_});
  }

  /// Takes the message of a timer.
  /// @returns False if that timer was replaced. Otherwise the alarm is no longer set, and
  ///          the actor must set it for its next deadline.
  [[nodiscard]] bool take(const Message& msg) {
    if (msg.generation != generation_)
      return false;
    due_ = time_point::max();
    return true;
  }

private:
  time_point due_ = time_point::max();
  uint64_t generation_ = 0;
};

} // namespace caf::raft
