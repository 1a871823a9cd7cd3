#include "caf/raft/core/batch_timing.hpp"

#include <algorithm>
#include <utility>

namespace caf::raft::core {

namespace {

/// Below this it is worth waiting for the answer: a separate message costs
/// about 100 us of CPU time over three members.
constexpr timespan long_way = std::chrono::microseconds(800);

constexpr timespan shortest_pause = std::chrono::microseconds(250);
constexpr timespan longest_pause = std::chrono::milliseconds(1);

/// With fewer clients there is little to gain.
constexpr size_t worth_it = 8;

/// This many bytes are worth a batch of their own.
constexpr size_t enough_bytes = 256 << 10;

/// So are this many commands. The others then arrive while these are stored.
constexpr size_t enough_commands = 96;

/// The most that counts of the usual time, if disks are slow.
constexpr timespan longest_usual = std::chrono::milliseconds(2);

constexpr size_t most_skipped = 32;

/// After this many batches, some are sent at once, to see how many commands
/// arrive without a wait. Independent clients also seem complete if the wait is
/// long enough.
constexpr size_t look_again = 128;

} // namespace

// -- the distance -------------------------------------------------------------

void rtt_estimator::answered(timespan took, time_point now) {
  if (now - second_began_ >= std::chrono::seconds(1)) {
    second_began_ = now;
    least_before_ = std::exchange(least_, timespan::max());
  }
  least_ = std::min(least_, took);
}

std::optional<timespan> rtt_estimator::shortest() const {
  auto least = std::min(least_, least_before_);
  return least == timespan::max() ? std::nullopt : std::optional{least};
}

std::optional<timespan> rtt_estimator::pause() const {
  auto least = shortest();
  if (!least || *least < long_way)
    return std::nullopt;
  return std::clamp(*least / 4, shortest_pause, longest_pause);
}

std::optional<time_point>
rtt_estimator::pause_ends(std::optional<time_point> newest) const {
  auto length = pause();
  return length && newest ? std::optional{*newest + *length} : std::nullopt;
}

// -- entries for one follower -------------------------------------------------

void follower_timing::acknowledged(timespan took) {
  took = std::max(took, timespan{1});
  usual = (7 * usual.value_or(took) + took) / 8;
}

bool follower_timing::may_append(batch_size ready,
                                 std::optional<time_point> newest,
                                 time_point now, const settings& cfg) const {
  if (!newest || ready.count >= cfg.min_pipelined_entries
      || ready.bytes >= cfg.min_pipelined_bytes)
    return true;
  if (auto next = rtt.pause_ends(newest))
    return now >= *next;
  return usual && now - *newest > 2 * *usual;
}

// -- commands (group commit) --------------------------------------------------

bool group_commit_delay::wait(size_t commands, size_t bytes, timespan usual,
                              time_point now) {
  auto wanted = *std::max_element(open_.begin(), open_.end());
  if (wanted < worth_it || bytes >= enough_bytes)
    return false;
  if (commands >= wanted) {
    if (until_)
      all_sent_ = commands;
    return false;
  }
  if (commands >= enough_commands)
    return false;
  if (!until_) {
    if (skip_ > 0) {
      --skip_;
      return false;
    }
    // Other commands may be in flight: they must be committed, and their
    // clients must send the next ones.
    until_ = now + 3 * std::min(usual, longest_usual);
  }
  if (now < *until_)
    return true;
  missed();
  return false;
}

void group_commit_delay::committed(size_t open) {
  open_[commits_++ % open_.size()] = open;
  if (all_sent_ == 0)
    return;
  // All expected commands were in flight, so any others came from clients that
  // do not wait for answers.
  if (open > all_sent_ + 1 + all_sent_ / 16) {
    missed();
  } else {
    misses_ = 0;
    if (++hits_ % look_again == 0)
      skip_ = 3 * open_.size();
  }
  all_sent_ = 0;
}

void group_commit_delay::missed() {
  misses_ = std::min<size_t>(misses_ + 1, 8);
  skip_ = std::min(size_t{1} << misses_, most_skipped);
}

} // namespace caf::raft::core
