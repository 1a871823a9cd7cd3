#pragma once

#include "caf/raft/time.hpp"
#include "caf/raft/types.hpp"

#include <cstddef>
#include <cstdint>
#include <list>

namespace caf::raft::core {

/// Returns whether a command of this size is large: writing it to disk takes
/// longer than a flush. Clients with smaller commands should not have to wait
/// for it (docs/performance.md).
constexpr bool is_large_command(size_t bytes) {
  return bytes >= 32 << 10;
}

/// Limits the commands that were sent to one leader and are not done, so that
/// each is done while its client still waits. Without a limit, an overloaded
/// cluster commits only commands whose clients have given up.
///
/// The limit follows the time from sending a command until it is done, which
/// includes the link, the leader, the disks and the followers. If that was a
/// quarter of its time, twice as many bytes may be under way; if it was more than
/// half, the limit shrinks. A window starts small, like that of a TCP connection,
/// and needs a round trip for each doubling.
///
/// In the log, everything waits for the entries before it. So while other
/// sources send small commands, only a few large ones are under way, and
/// between them there are pauses as long as they take.
class command_window {
public:
  /// The lowest limit. Long commits may be due to a slow disk, for which a few
  /// more bytes make no difference.
  static constexpr size_t least = 64 << 10;

  struct command {
    size_t size = 0;
    uint64_t source = 0;
    /// Set if it would be sent in one message with earlier ones.
    bool has_company = false;
  };

  /// @param usual_time For how long clients usually wait. Those with much
  ///                   shorter limits must not slow down the others.
  explicit command_window(timespan usual_time) : least_time_(usual_time / 4) {
    // nop
  }

  /// Returns whether a command may be sent now. One large command may exceed the
  /// limit, so that small ones do not keep it out.
  bool has_room(size_t size, time_point now) const;

  /// Returns whether a command is large and should wait for small ones. That is
  /// no overload, so it may wait for all of its time.
  bool delays_small_ones(const command& large, time_point now) const;

  /// @param id        Larger than those of all earlier commands.
  /// @param time_left For how long its client still waits.
  void sent(request_id id, const command& x, timespan time_left,
            time_point now);

  /// The leader has appended a command, and so has handled all before it.
  /// @param entry None if it has refused the command. Refusals may overtake.
  void answered(request_id id, index_t entry);

  /// The commands in all entries up to `last` are done.
  void done(index_t last, time_point now);

  /// Gives up on commands whose time is up without an answer: they may be lost.
  void forget_lost(time_point now);

  /// The next entry that gives room back when it is done; none if no entry is
  /// known.
  index_t awaited() const {
    return appended_.empty() ? index_t{} : appended_.front().entry;
  }

  /// How long the commands took that were done last; zero after a rest.
  timespan last_took() const {
    return last_took_;
  }

  /// The end of the last pause between large commands.
  time_point pause_end() const {
    return pause_end_;
  }

private:
  /// Commands that were sent at the same time.
  struct batch {
    time_point at;
    /// The shortest time that is left to one of its commands.
    timespan time_left = timespan::max();
    /// The last command, and its entry.
    request_id last{};
    index_t entry{};
    size_t bytes = 0;
    size_t large_bytes = 0;
    /// Including all commands that were under way before it.
    size_t bytes_with_earlier = 0;
  };

  using batches = std::list<batch>;

  /// When a small command was sent, and its source.
  struct sighting {
    uint64_t source = 0;
    time_point at{};
  };

  void measure(const batch& x, time_point now);
  void release(batches& xs, const batches::iterator& i);

  timespan least_time_;
  size_t limit_ = least;
  timespan last_took_{};
  time_point measured_at_{};
  batches unanswered_;
  batches appended_;
  /// The size of all commands under way, and of the large ones among them.
  size_t bytes_ = 0;
  size_t large_bytes_ = 0;
  /// The last small command, and the last one from another source.
  sighting newest_small_;
  sighting other_small_;
  time_point pause_end_{};
};

/// Returns when to refuse a command for which there is still no room: it needs
/// the other half of its time to be committed.
constexpr time_point half_time(time_point arrived, time_point deadline) {
  return arrived + (deadline - arrived) / 2;
}

} // namespace caf::raft::core
