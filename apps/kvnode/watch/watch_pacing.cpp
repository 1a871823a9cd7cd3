#include "kvnode/watch/watch_pacing.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace kvnode {

namespace {

/// A thread counts as busy for this long after a request. Shorter gaps also occur
/// under full load, when all clients wait for the disk or for a processor.
constexpr auto busy_after_request = std::chrono::milliseconds(100);

constexpr auto most_savings = std::chrono::milliseconds(20);
constexpr auto longest_pause = std::chrono::milliseconds(250);

constexpr auto counting_period = std::chrono::milliseconds(100);

/// Pauses grow by the cost of a round for each 250 writes in a second.
constexpr auto time_per_write = std::chrono::milliseconds(4);

/// Three members on two cores then spend less than a tenth of them on watches.
constexpr int64_t highest_pause_factor = 19;

} // namespace

void watch_pacing::observe(raft::time_point now, bool is_busy,
                           version_t newest) {
  now_ = now;
  if (is_busy)
    busy_until_ = now + busy_after_request;
  if (std::exchange(newest_, newest) != newest)
    ++bursts_;
  if (now - counted_since_ < counting_period)
    return;
  auto writes = static_cast<int64_t>(newest.value - counted_from_.value);
  auto by_rate = writes / ((now - counted_since_) / time_per_write);
  // Writes that come together have waited: the machine is at its limit, however
  // low that is. The rate alone would fall with each event that slows them.
  auto by_burst = writes / std::max<int64_t>(std::exchange(bursts_, 0), 1);
  pause_factor_ = std::clamp<int64_t>(std::max(by_rate, by_burst), 1,
                                      highest_pause_factor);
  counted_since_ = now;
  counted_from_ = newest;
}

void watch_pacing::spend(raft::timespan cost) {
  if (now_ >= busy_until_)
    return;
  auto from = std::max<raft::time_point>(paid_until_, now_ - most_savings);
  paid_until_ = std::min<raft::time_point>(from + cost * pause_factor_,
                                           now_ + longest_pause);
}

raft::time_point watch_pacing::next_round() const {
  return std::min(paid_until_, busy_until_);
}

} // namespace kvnode
