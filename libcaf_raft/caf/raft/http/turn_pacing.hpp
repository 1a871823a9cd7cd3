#pragma once

#include "caf/raft/time.hpp"

#include <cstdint>

namespace caf::raft::admin {

/// Decides how far apart the turns of a thread with many clients begin.
///
/// Requests arrive one by one. If each of them wakes this thread, and then the
/// group's, that costs as much as the rest of a read. So the thread lets some
/// gather, as network cards do (interrupt coalescing).
///
/// Between two turns passes at most a quarter of the time that clients take from
/// one request to the next. So a request waits an eighth of that time on average.
/// With a few clients the thread does not rest.
class turn_pacing {
public:
  /// What is known of one client.
  struct client {
    /// The period in which it sent its last request; zero: it sent none.
    uint64_t period = 0;
  };

  /// A client has sent a request.
  void asked(client& by);

  /// Returns when the next turn may begin, maybe in the past. Threads that rest
  /// equally long get the same times, so that their reads share a round of
  /// heartbeats.
  /// @param last When the last turn began to wait for events.
  time_point next_turn(time_point last);

private:
  uint64_t period_ = 1;
  /// When this period began.
  time_point began_{};
  /// The requests of this period, and how many clients sent them. New clients
  /// do not count: they say nothing of the time between two requests.
  int64_t requests_ = 0;
  int64_t clients_ = 0;
  /// Zero: the thread does not rest.
  timespan interval_{};
};

} // namespace caf::raft::admin
