#include "caf/raft/http/turn_pacing.hpp"

#include <algorithm>
#include <bit>
#include <chrono>

namespace caf::raft::admin {

namespace {

using namespace std::chrono_literals;

/// How many requests a period has.
constexpr int64_t requests_per_period = 128;

/// With fewer requests in a turn, there is little to gain.
constexpr int64_t worth_resting = 4;

constexpr timespan shortest_interval = 128us;
constexpr timespan longest_interval = 1024us;

/// Rounds down to a power of two, in microseconds: each interval that threads
/// can have is then a multiple of the shorter ones.
timespan rounded(timespan x) {
  if (x < shortest_interval)
    return {};
  auto us = static_cast<uint64_t>(std::min(x, longest_interval) / 1us);
  return std::chrono::microseconds(std::bit_floor(us));
}

} // namespace

void turn_pacing::asked(client& by) {
  ++requests_;
  if (by.period != 0 && by.period != period_)
    ++clients_;
  by.period = period_;
}

time_point turn_pacing::next_turn(time_point last) {
  auto passed = last - began_;
  auto is_over = requests_ >= requests_per_period;
  if (is_over)
    interval_ = rounded(passed / requests_ * clients_ / 4);
  // Not only at the end of a period, which may never come.
  if (interval_ * requests_per_period < passed * worth_resting)
    interval_ = {};
  if (is_over) {
    ++period_;
    began_ = last;
    requests_ = 0;
    clients_ = 0;
  }
  if (interval_ == timespan{})
    return last;
  return last + interval_ - last.time_since_epoch() % interval_;
}

} // namespace caf::raft::admin
