#pragma once

#include "caf/raft/core/log_tail.hpp"
#include "caf/raft/settings.hpp"
#include "caf/raft/time.hpp"

#include <array>
#include <cstddef>
#include <optional>

// Is it worth a batch? A leader asks that for commands to its disk and its
// followers, for entries to one follower, and for reads in a round of heartbeats
// (§10.2.2). A batch costs about the same whatever its size, so it usually waits
// for the answer to the previous one.
//
// This is only about speed: the rules in core/leader are safe whenever a batch
// is sent.

namespace caf::raft::core {

/// Decides how soon a small message may follow one that has not been answered
/// yet (§10.2.2).
///
/// If answers come quickly, the next message waits for the answer and takes
/// along everything that arrives until then: a message costs more than the
/// wait. If the other member is far away, waiting would cost up to a round
/// trip, so the message is sent after a short pause.
class rtt_estimator {
public:
  /// An answer came now, this long after its message.
  void answered(timespan took, time_point now);

  /// Returns the shortest time to an answer of late; empty if there was none.
  std::optional<timespan> shortest() const;

  /// Returns how long after the newest message the next one may be sent; empty
  /// if it has to wait for the answer.
  std::optional<timespan> pause() const;

  /// Returns the end of that pause; empty if there is none.
  /// @param newest When the newest unanswered message was sent, if there is one.
  std::optional<time_point> pause_ends(std::optional<time_point> newest) const;

private:
  /// The shortest time to an answer shows the distance; anything above it is
  /// waiting. Kept for the current second, and for the last one before it that
  /// had answers, since the route may change.
  timespan least_ = timespan::max();
  timespan least_before_ = timespan::max();
  time_point second_began_{};
};

/// Decides when entries follow those that one follower has not acknowledged.
struct follower_timing {
  /// The time of heartbeats shows the distance, since the disk plays no part.
  rtt_estimator rtt;
  /// The smoothed time until entries are acknowledged; empty if none were.
  std::optional<timespan> usual;

  /// The follower has acknowledged entries that were sent this long ago.
  void acknowledged(timespan took);

  /// Entries may be sent if nothing is in flight, or if there are enough of
  /// them. Otherwise, the newest message in flight must be old enough: a short
  /// pause if the follower is far away, else twice the usual time.
  /// @param newest When that message was sent; empty if there is none.
  bool may_append(batch_size ready, std::optional<time_point> newest,
                  time_point now, const settings& cfg) const;
};

/// Decides whether commands are sent at once or wait a moment for others, to be
/// sent and stored together (group commit). A batch costs as much as some forty
/// commands, whatever its size: it takes a write on each of three disks, and a
/// dozen thread switches.
///
/// Clients that wait for an answer before they send the next command fall into
/// two groups by themselves: while the commands of one are in flight, those of
/// the other arrive, and each group pays for its own batch. If the first of
/// them wait for the rest, all travel together, and every client gets its
/// answer sooner. Waiting is useless if the rest does not come, or if the
/// clients do not wait for answers. It is then tried only rarely.
class group_commit_delay {
public:
  /// Whether the commands that are ready should wait, until `ends_at` at most.
  /// @param usual How long it usually takes until followers have stored a
  ///              batch.
  bool wait(size_t commands, size_t bytes, timespan usual, time_point now);

  /// When the waiting batch is sent at the latest; `nullopt` if there is none.
  std::optional<time_point> ends_at() const {
    return until_;
  }

  /// The waiting batch is sent.
  void sent() {
    until_.reset();
  }

  /// Commands were committed.
  /// @param open How many were uncommitted before that, including those that
  ///             wait.
  void committed(size_t open);

private:
  void missed();

  /// The values of `open` at the last commits.
  std::array<size_t, 4> open_{};
  size_t commits_ = 0;
  std::optional<time_point> until_;
  /// The size of the batch in flight, if all expected commands are in it; else
  /// zero.
  size_t all_sent_ = 0;
  /// How often waiting was useful, and how often in a row it was not.
  size_t hits_ = 0;
  size_t misses_ = 0;
  /// How many batches are sent at once before waiting is tried again.
  size_t skip_ = 0;
};

} // namespace caf::raft::core
