#pragma once

#include "caf/raft/time.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>

namespace caf::raft {

/// Limits the bytes that are on their way over a connection, so that an urgent
/// message, which is written behind them, does not wait for long.
///
/// The sender puts marks between its bytes, and the receiver reports each mark when
/// it has read it. A report that takes longer than the quickest one has waited in a
/// queue: of the kernel, the network or the receiver. The window grows while that
/// wait is short, and shrinks when it is long.
///
/// A queue of our own bytes lets reports arrive one after the other. So a wait during
/// which none arrives has another cause, such as jitter, a lost packet or a busy
/// process, and a smaller window would not shorten it.
class send_window {
public:
  /// The wait that is accepted. On long ways it is half of a round trip, since
  /// bytes that are sent at once arrive one after the other.
  static constexpr timespan short_wait = std::chrono::milliseconds(25);

  static constexpr size_t smallest = 4 << 10;
  static constexpr size_t initial = 8 << 10;
  static constexpr size_t largest = 32 << 20;

  size_t size() const {
    return size_;
  }

  /// The number of bytes that the receiver has reported as read.
  uint64_t read() const {
    return read_;
  }

  /// Returns how many of the waiting bytes may be sent now, and counts them as sent:
  /// all, a quarter of the window in whole words, or none until the next report.
  /// A window that was hardly used for a second begins anew, with a mark that measures
  /// the way, since the link may have changed.
  size_t take(size_t waiting, time_point now);

  /// Returns whether a mark must be sent next.
  bool wants_mark() const;

  /// A mark is sent.
  /// @returns Its position, which the report repeats.
  uint64_t mark(time_point now);

  /// Handles a report.
  /// @returns False if it is not for the oldest mark on the way.
  bool reported(uint64_t position, time_point now);

private:
  /// The bytes that one call of `take` has let pass.
  struct sent_part {
    size_t size = 0;
    time_point at;

    /// Returns whether a window would pass within `short_wait`, at the rate that these bytes
    /// have had at least. A short round trip alone says nothing about that rate.
    bool shows_room_for(size_t window, time_point read_at) const;
  };

  struct sent_mark {
    uint64_t position = 0;
    /// How many bytes were on their way before it.
    uint64_t behind = 0;
    time_point at;
    /// The last of these bytes.
    sent_part last;
  };

  /// Whether the window was nearly full, or too small for a frame, since the oldest of
  /// the bytes on their way were sent.
  bool is_limited() const {
    return limited_at_ > read_;
  }

  void on_long_wait(timespan wait, timespan accepted);

  size_t size_ = initial;
  uint64_t sent_ = 0;
  uint64_t read_ = 0;
  /// The values of `sent_` at the newest mark, and when the window last was a limit.
  uint64_t marked_at_ = 0;
  uint64_t limited_at_ = 0;
  sent_part last_;
  /// The marks on their way.
  std::deque<sent_mark> marks_;
  timespan quickest_ = timespan::max();
  /// No bytes pass until all marks are back and the next one has left, so that this
  /// one measures the way without a queue.
  bool measures_ = true;
  /// The share of the reported bytes by which the window grows, at most.
  double gain_ = 1;
  time_point reported_at_;
  /// The longest recent time in which a mark was on its way and no report arrived.
  timespan pause_{};
  /// When a long wait was last handled, which happens once in each round trip.
  time_point handled_at_;
  /// For how many round trips in a row the link was idle in spite of a long wait.
  unsigned idle_rounds_ = 0;
};

} // namespace caf::raft
