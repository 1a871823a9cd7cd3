#pragma once

#include "kvnode/store/kv_codec.hpp"

#include <caf/raft/time.hpp>

namespace kvnode {

/// Decides when a thread may send the next round of events.
///
/// While the thread has requests, a pause follows each round: as long as the round
/// has cost, and up to 19 times as long if the store is written fast or in
/// bursts. Watches then get a twentieth of the time, and fall behind if they need
/// more. Small rounds are paid from savings, so a few watches do not wait.
class watch_pacing {
public:
  /// Notes the load in a turn of the thread.
  void observe(raft::time_point now, bool is_busy, version_t newest);

  /// Adds to the cost of the last round.
  void spend(raft::timespan cost);

  /// Returns when the next round may begin, maybe in the past.
  raft::time_point next_round() const;

private:
  raft::time_point now_{};
  raft::time_point busy_until_{};
  raft::time_point paid_until_{};
  /// The start of the period in which writes are counted.
  raft::time_point counted_since_{};
  version_t counted_from_{};
  version_t newest_{};
  /// The turns of this period that have seen new writes.
  int64_t bursts_ = 0;
  int64_t pause_factor_ = 1;
};

} // namespace kvnode
