#pragma once

#include "caf/raft/time.hpp"
#include "caf/raft/types.hpp"

#include <functional>
#include <list>
#include <optional>
#include <vector>

namespace caf::raft::core {

/// A member that waits for an answer from the leader, this one or a follower,
/// and the id of its request.
struct requester {
  server_id member;
  request_id id;

  auto operator<=>(const requester&) const = default;
};

/// Batches of reads that wait for a read index, each for its own heartbeat
/// round (§6.4). A round confirms only reads that arrived before its heartbeats
/// were sent. Reads that arrive during a round share the next one.
class read_queue {
public:
  void add(requester new_reader);

  /// Whether reads wait for a round that has not started.
  bool is_waiting() const {
    return !waiting_.empty();
  }

  /// Whether reads wait for a round that has started.
  bool is_underway() const {
    return !underway_.empty();
  }

  /// When the newest round started for which reads wait; empty if there is
  /// none.
  std::optional<time_point> newest_start() const;

  /// How much earlier the oldest of these rounds started.
  timespan span() const {
    return underway_.empty() ? timespan{}
                             : underway_.back().since - underway_.front().since;
  }

  /// Starts a round, right before its heartbeats are sent.
  /// @param commit The leader's current commit index. The leader must have
  ///               committed an entry of its own term.
  /// @pre `is_waiting()`, and `round` is newer than all before.
  void start(round_t round, index_t commit, time_point now);

  /// Reads that may be answered once `index` is applied.
  struct confirmed_reads {
    index_t index;
    std::vector<requester> readers;
  };

  /// Removes and returns the reads whose rounds are answered. Their `index` is
  /// the commit index at the start of the newest of these rounds.
  /// @param is_answered Whether a quorum answered this round, or a later one.
  confirmed_reads confirm(const std::function<bool(round_t)>& is_answered);

  /// Removes and returns all readers, since the tenure is over.
  std::vector<requester> take_all();

private:
  struct batch {
    round_t round;
    index_t index;
    time_point since;
    std::vector<requester> readers;
  };

  std::vector<requester> waiting_;
  std::list<batch> underway_;
  /// The newest round that was started.
  round_t newest_;
};

} // namespace caf::raft::core
