#pragma once

#include "caf/raft/time.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>

namespace caf::raft {

/// Decides when a group may begin an election on a node that has many groups.
/// Thousands of elections at once would all time out, and all begin again. So a group
/// waits for its turn after its start, while its timers fire late, and while the node
/// holds enough elections. This only delays elections, so safety does not depend on it.
class election_limit {
public:
  /// So many groups cannot overload a thread with their elections. The first ones of
  /// a node never wait, and their elections do not count.
  static constexpr size_t few_groups = 64;

  /// Another node may be the slow one. More elections at once would not end in time.
  static constexpr size_t most_elections = 128;

  /// The time between the turns of two further groups.
  static constexpr timespan pace = std::chrono::microseconds(600);

  /// An election timer of a group.
  struct timer {
    time_point due;
    /// By how much the election was postponed so far.
    timespan postponed{};
  };

  /// The limit of a node before its first group.
  election_limit() = default;

  /// @param position How many groups the node has started, this one included.
  /// @param turn     Election timeouts count from this time at the earliest.
  election_limit(size_t position, time_point turn)
    : position_(position),
      turn_(turn) {
    // nop
  }

  /// Returns the limit of the group that the node starts after this one.
  election_limit for_next_group(time_point now) const {
    if (position_ < few_groups)
      return {position_ + 1, time_point{}};
    return {position_ + 1, std::max(turn_ + pace, now)};
  }

  /// Returns whether the node had many groups already when this one started.
  bool is_one_of_many() const {
    return position_ > few_groups;
  }

  /// Returns the time to add to an election timeout that begins now.
  timespan until_turn(time_point now) const {
    return std::max(turn_ - now, timespan{});
  }

  /// Returns the timer that replaces one that has fired; empty if the election may
  /// begin.
  /// @param others How many elections it would join on this node.
  /// @param draw   A random number.
  std::optional<timer> postpone(const timer& fired, time_point now,
                                size_t others, timespan election_timeout,
                                uint64_t draw) const {
    // A late timer shows that the thread is overloaded. The tolerance grows, so that
    // a lasting overload does not prevent elections.
    auto tolerance = std::chrono::milliseconds(15) + fired.postponed / 64;
    auto is_late = now - fired.due > tolerance;
    if (!is_one_of_many() || (!is_late && others < most_elections))
      return std::nullopt;
    auto longest = election_timeout + fired.postponed;
    auto due = now + timespan(draw % static_cast<uint64_t>(longest.count()));
    return timer{due, fired.postponed + (due - fired.due)};
  }

private:
  size_t position_ = 0;
  time_point turn_{};
};

} // namespace caf::raft
