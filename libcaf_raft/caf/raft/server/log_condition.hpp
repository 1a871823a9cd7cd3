#pragma once

#include "caf/raft/time.hpp"

#include <algorithm>
#include <atomic>

namespace caf::raft {

/// How the log of a node is doing, over all its groups. An idle group has no write of its own
/// that could tell. Any thread may use it, since a log that is stuck answers no message.
class log_condition {
public:
  /// A write is on its way to the log, or has arrived there.
  void write_waits(time_point now) {
    if (auto none = never; since_.load(std::memory_order_relaxed) == none)
      since_.compare_exchange_strong(none, now);
  }

  /// The log has stored some writes.
  void progressed(bool has_more, time_point now) {
    since_.store(has_more ? now : never, std::memory_order_relaxed);
  }

  /// Returns for how long the log has stored nothing although writes wait; zero if none does.
  timespan waits(time_point now) const {
    return now - std::min(since_.load(), now);
  }

  std::atomic<bool> is_full{false};

private:
  static constexpr time_point never = time_point::max();

  std::atomic<time_point> since_{never};
};

} // namespace caf::raft
