#include "caf/raft/cluster/send_window.hpp"

#include <algorithm>
#include <utility>

namespace caf::raft {

namespace {

/// Marks cost system calls, and a small window needs many. So within one network
/// the window grows to this size even if nothing waits, provided that the link is fast enough.
constexpr size_t nearby_window = 32 << 10;
constexpr timespan nearby_round_trip = std::chrono::milliseconds(1);

constexpr timespan stale_after = std::chrono::seconds(1);

/// The gain once the window has been too large.
constexpr double careful_gain = 0.25;

/// The wait behind a smaller share of the window says too little about the link.
constexpr double least_proof = 0.2;

} // namespace

bool send_window::sent_part::shows_room_for(size_t window,
                                            time_point read_at) const {
  if (size == 0)
    return false;
  auto parts = static_cast<double>(window) / static_cast<double>(size);
  return parts * (read_at - at) <= short_wait;
}

size_t send_window::take(size_t waiting, time_point now) {
  if (!measures_ && marks_.empty() && now - reported_at_ > stale_after) {
    size_ = std::min(size_, initial);
    quickest_ = timespan::max();
    measures_ = true;
    gain_ = 1;
    read_ = marked_at_ = sent_;
  }
  auto result = std::min(waiting,
                         size_ / 4 / sizeof(uint64_t) * sizeof(uint64_t));
  if (measures_ || sent_ - read_ + result > size_)
    result = 0;
  sent_ += result;
  if (result > 0)
    last_ = {result, now};
  // The window begins to grow before it is full.
  if (result < waiting || sent_ - read_ > size_ / 4 * 3)
    limited_at_ = sent_;
  return result;
}

bool send_window::wants_mark() const {
  if (measures_)
    return marks_.empty();
  // On a long way, bytes that are not marked would take room for a round trip more.
  auto is_dense = is_limited() || quickest_ > nearby_round_trip;
  return sent_ - marked_at_ >= size_ / (is_dense ? 8 : 2);
}

uint64_t send_window::mark(time_point now) {
  measures_ = false;
  marks_.push_back({sent_, sent_ - read_, now, last_});
  return marked_at_ = sent_;
}

bool send_window::reported(uint64_t position, time_point now) {
  if (marks_.empty() || marks_.front().position != position)
    return false;
  auto sent = marks_.front().at;
  auto filled = static_cast<double>(marks_.front().behind)
                / static_cast<double>(size_);
  auto last = marks_.front().last;
  marks_.pop_front();
  auto pause = now - std::max(sent, std::exchange(reported_at_, now));
  pause_ = std::max(pause, pause_ * 7 / 8);
  quickest_ = std::min(quickest_, now - sent);
  auto wait = now - sent - quickest_;
  auto accepted = std::max(short_wait, quickest_ / 2);
  if (wait <= accepted) {
    idle_rounds_ = 0;
    auto share = gain_ * (1.0 - 1.0 * wait / accepted);
    auto more
      = static_cast<size_t>(share * static_cast<double>(position - read_));
    // The wait behind a full window would be longer, in proportion. A window can be full at three
    // quarters, if the next part does not fit.
    auto has_proven = filled >= std::max(least_proof, 0.75 * wait / accepted);
    auto is_near = size_ < nearby_window && now - sent < nearby_round_trip;
    if ((is_limited() && has_proven)
        || (is_near && last.shows_room_for(size_ + more, now)))
      size_ = std::min(size_ + more, largest);
  } else if (sent >= handled_at_) {
    // Older marks do not show the effect of the last reduction.
    handled_at_ = now;
    on_long_wait(wait, accepted);
  }
  read_ = position;
  return true;
}

void send_window::on_long_wait(timespan wait, timespan accepted) {
  idle_rounds_ = 2 * pause_ > quickest_ + wait ? idle_rounds_ + 1 : 0;
  if (idle_rounds_ > 2 && is_limited()) {
    // The way itself seems to be longer. If not, the measurement corrects that.
    quickest_ += wait;
    measures_ = true;
    gain_ = 1;
    idle_rounds_ = 0;
  } else if (wait > accepted + pause_) {
    auto share = std::clamp(1.0 * accepted / wait, 0.5, 0.9);
    size_ = std::max(static_cast<size_t>(share * static_cast<double>(size_)),
                     smallest);
    gain_ = careful_gain;
  }
}

} // namespace caf::raft
