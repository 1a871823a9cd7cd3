#pragma once

#include "caf/raft/data/message.hpp"
#include "caf/raft/error.hpp"
#include "caf/raft/time.hpp"
#include "caf/raft/types.hpp"

#include <algorithm>
#include <vector>

namespace caf::raft::core {

/// Paces the operations that a leader proposes without a client, in one tenure.
/// They go in rounds, and each round is derived from a state that includes the
/// one before. So nothing is kept or sent again: an operation that was lost or
/// refused is still needed, and is in the next round of this leader or another.
struct own_proposals {
  /// Returns whether the last round is applied, and a pause after it is over.
  bool may_begin(time_point now, index_t applied) const {
    return !is_open && applied >= last && now >= pause_end;
  }

  /// The leader has appended or refused the operations of the round.
  /// @param retry_at When the next round may begin if it has refused one.
  void answered(const std::vector<proposal_result>& results,
                time_point retry_at) {
    is_open = false;
    for (auto& x : results)
      if (x.code == errc::none)
        last = std::max(last, x.entry.index);
      else
        pause_end = retry_at;
  }

  /// Ends the round with nothing proposed.
  void give_up(time_point retry_at) {
    is_open = false;
    pause_end = retry_at;
  }

  /// A round has begun, and has no answer yet.
  bool is_open = false;
  /// The last entry of all rounds.
  index_t last;
  time_point pause_end{};
};

} // namespace caf::raft::core
