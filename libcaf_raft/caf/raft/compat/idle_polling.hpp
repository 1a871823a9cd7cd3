#pragma once

#include "caf/raft/time.hpp"

#include <algorithm>
#include <chrono>
#include <optional>

namespace caf::raft::detail {

/// Decides whether a thread without work looks for more, or sleeps.
///
/// Waking a core can take longer than a read, above all in a virtual machine. So a thread
/// polls for a limited time, but only while its pauses are on average shorter than that,
/// and no other program needs the core.
class idle_polling {
public:
  static constexpr timespan usual_limit = std::chrono::microseconds(200);

  /// @param limit Zero: never.
  explicit idle_polling(timespan limit)
    : limit_(std::clamp<timespan>(limit, {}, longest_limit)) {
    // nop
  }

  void found_work(time_point now) {
    if (!idle_since_)
      return;
    auto pause = std::min(now - *idle_since_, longest_pause * limit_);
    mean_pause_ += (pause - mean_pause_) / pauses_in_mean;
    idle_since_.reset();
  }

  /// The thread has no work.
  /// @returns Whether it looks once more.
  bool polls(time_point now) {
    idle_since_ = idle_since_.value_or(now);
    return mean_pause_ < limit_ && now - *idle_since_ < limit_
           && now >= not_before_;
  }

  /// The thread has offered its core to others, as it must before each look.
  void yielded(time_point from, time_point to) {
    credit_ += to - from < least_stall ? 1 : -cost_of_stall;
    if (credit_ < 0)
      not_before_ = to + rest;
    credit_ = std::clamp(credit_, 0, most_credit);
  }

private:
  static constexpr timespan longest_limit = std::chrono::milliseconds(10);

  static constexpr int pauses_in_mean = 16;

  /// In limits. After such a pause it takes over 20 short ones to poll again, more than
  /// the heartbeats of an idle member cause.
  static constexpr int longest_pause = 64;

  /// A yield of this length is a stall: the core went to a busy program, which a sleeping
  /// thread would have interrupted.
  static constexpr timespan least_stall = std::chrono::milliseconds(1);

  /// Single stalls happen everywhere, so quick yields earn a credit for them. Without
  /// credit, a stall is followed by a rest from polling.
  static constexpr int cost_of_stall = 256;
  static constexpr int most_credit = 8 * cost_of_stall;
  static constexpr timespan rest = std::chrono::seconds(1);

  timespan limit_;
  timespan mean_pause_ = longest_pause * limit_;
  std::optional<time_point> idle_since_;
  int credit_ = 0;
  time_point not_before_;
};

} // namespace caf::raft::detail
