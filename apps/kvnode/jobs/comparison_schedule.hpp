#pragma once

#include "kvnode/store/kv_requests.hpp"

#include <caf/raft/configuration.hpp>

#include <set>

namespace kvnode {

/// Decides when one member wants the next comparison of the states
/// (docs/operate/comparing.md).
class comparison_schedule {
public:
  /// What the member knows of its store.
  struct facts {
    raft::time_point now{};
    /// Only a store with a history can be compared.
    bool has_history = true;
    /// No key has changed since the last comparison.
    bool is_idle = false;
    /// The member had diverged, and serves nobody until it is confirmed.
    bool is_in_doubt = false;
    /// How often its state was replaced by that of a snapshot.
    uint64_t loads = 0;
    /// The member takes itself for wrong, but the verdict does not name it. That can
    /// follow from a replay of the log.
    bool is_secretly_wrong = false;
  };

  /// @param interval The time between two comparisons; zero: only on request.
  comparison_schedule(raft::timespan interval, raft::time_point start);

  /// When the member saw the last comparison begin, or else when it started.
  raft::time_point begun() const {
    return begun_;
  }

  void note_begin(raft::time_point now) {
    begun_ = now;
  }

  void note_verdict(const comparison_verdict& x, uint64_t loads);

  /// Nobody waits for a member that has left. Other members may give another verdict,
  /// so the pauses begin anew.
  void note_members(const raft::configuration& x);

  /// Returns whether a leader begins a comparison: after the interval, and after
  /// growing pauses while states differ.
  bool is_due(const facts& x) const;

  /// Returns whether a member in any role asks for a comparison now, because it knows
  /// something that the leader may not. Each yes doubles the pause before the next.
  bool asks(const facts& x);

  bool do_states_differ() const;

private:
  raft::timespan interval_;
  raft::time_point begun_;
  comparison_verdict verdict_;
  uint64_t loads_at_verdict_ = 0;
  /// How often the same verdict was repeated.
  int repetitions_ = 0;
  /// The members of a split, until one comparison has had all of them.
  std::set<raft::server_id> disputants_;
  std::set<raft::server_id> members_;
  raft::time_point next_request_{};
  raft::timespan request_pause_;
};

} // namespace kvnode
