#pragma once

// The rule that decides when history ends (docs/store/model.md). It has no clock: times
// are arguments, and come from one monotonic clock.

#include "kvnode/store/change_source.hpp"
#include "kvnode/store/history_limits.hpp"

#include <cstdint>
#include <deque>

namespace kvnode {

/// Remembers which revision was the newest one a fixed time ago, in about thirty
/// notes.
class delayed_revision {
public:
  explicit delayed_revision(raft::timespan delay) : delay_(delay) {
    // nop
  }

  void note(raft::time_point now, version_t newest);

  /// Returns a revision that was noted at least the delay before the last note, and
  /// at most a thirtieth of it too late. Zero if there is none.
  version_t get() const {
    return ripe_;
  }

private:
  struct period {
    raft::time_point end;
    version_t newest;
  };

  raft::timespan delay_;
  std::deque<period> periods_;
  version_t ripe_{};
};

/// Every member takes notes, so a new leader knows the age of the history. A member
/// that has just started takes all of it for new, so only the size limits it.
class history_rule {
public:
  explicit history_rule(history_limits limits);

  /// Call this often, and before `wanted`: the age of a revision counts from its
  /// first note.
  void note(raft::time_point now, version_t newest);

  /// Returns the revision to compact to; zero if there is nothing to do. Reads about
  /// as many changes as that would free.
  /// @param bytes The present size of the history.
  /// @param limits Take the place of `history_limits::bytes` if they allow less.
  version_t wanted(const change_source& changes, uint64_t bytes,
                   const cluster_limits& limits = {}) const;

private:
  uint64_t bytes_;
  delayed_revision old_;
  delayed_revision settled_{least_history_age};
};

} // namespace kvnode
