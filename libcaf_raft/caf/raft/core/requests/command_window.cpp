#include "caf/raft/core/requests/command_window.hpp"

#include "caf/raft/entry.hpp"

#include <algorithm>

namespace caf::raft::core {

namespace {

/// How many bytes of large commands may be under way beside small ones. A
/// single command may be larger.
constexpr size_t max_beside_small = 256 << 10;

/// How long after a small command more of them are expected.
constexpr timespan small_counts_for = std::chrono::milliseconds(100);

constexpr timespan longest_pause_after_large = std::chrono::milliseconds(50);

} // namespace

bool command_window::has_room(size_t size, time_point now) const {
  // Nothing may have been done since the limit was set, so look at the oldest
  // entry, too.
  if (!appended_.empty()
      && now - appended_.front().at > appended_.front().time_left / 2)
    return false;
  return bytes_ + size <= limit_
         || (is_large_command(size) && large_bytes_ == 0 && bytes_ < limit_);
}

bool command_window::delays_small_ones(const command& large,
                                       time_point now) const {
  if (!is_large_command(large.size))
    return false;
  auto& small = newest_small_.source != large.source ? newest_small_
                                                     : other_small_;
  if (now - small.at > small_counts_for)
    return false;
  return large.has_company || now < pause_end_
         || (large_bytes_ > 0 && large_bytes_ + large.size > max_beside_small);
}

void command_window::sent(request_id id, const command& x, timespan time_left,
                          time_point now) {
  // After a rest of that length, the last measurement says nothing.
  if (bytes_ == 0 && now > measured_at_ + last_took_)
    last_took_ = {};
  if (unanswered_.empty() || unanswered_.back().at != now)
    unanswered_.push_back({now});
  auto& to = unanswered_.back();
  to.time_left = std::min(to.time_left, std::max(time_left, least_time_));
  to.last = id;
  to.bytes += entry::header_size + x.size;
  bytes_ += entry::header_size + x.size;
  to.bytes_with_earlier = bytes_;
  if (is_large_command(x.size)) {
    to.large_bytes += x.size;
    large_bytes_ += x.size;
    return;
  }
  if (newest_small_.source != x.source)
    other_small_ = newest_small_;
  newest_small_ = {x.source, now};
}

void command_window::answered(request_id id, index_t entry) {
  if (!entry) {
    auto is_reached = [id](const batch& x) { return x.last >= id; };
    auto i = std::ranges::find_if(unanswered_, is_reached);
    if (i != unanswered_.end() && i->last == id)
      release(unanswered_, i);
    return;
  }
  while (!unanswered_.empty() && unanswered_.front().last <= id) {
    unanswered_.front().entry = entry;
    appended_.splice(appended_.end(), unanswered_, unanswered_.begin());
  }
}

void command_window::done(index_t last, time_point now) {
  while (!appended_.empty() && appended_.front().entry <= last) {
    measure(appended_.front(), now);
    release(appended_, appended_.begin());
  }
}

void command_window::forget_lost(time_point now) {
  while (!unanswered_.empty()
         && now - unanswered_.front().at >= unanswered_.front().time_left) {
    measure(unanswered_.front(), now);
    release(unanswered_, unanswered_.begin());
  }
}

void command_window::measure(const batch& x, time_point now) {
  auto took = now - x.at;
  last_took_ = took;
  measured_at_ = now;
  if (x.large_bytes > 0)
    pause_end_ = now + std::min(took, longest_pause_after_large);
  if (took <= x.time_left / 4) {
    limit_ = std::max(limit_, 2 * x.bytes_with_earlier);
  } else if (took > x.time_left / 2) {
    // The bytes that would have been done in half of the time.
    auto part = static_cast<double>(x.time_left.count())
                / (2 * static_cast<double>(took.count()));
    auto fits = static_cast<double>(x.bytes_with_earlier) * part;
    limit_ = std::clamp(static_cast<size_t>(fits), least, limit_);
  }
}

void command_window::release(batches& xs, const batches::iterator& i) {
  bytes_ -= i->bytes;
  large_bytes_ -= i->large_bytes;
  xs.erase(i);
}

} // namespace caf::raft::core
