#pragma once

#include <cstdint>

namespace caf::raft {

/// Why a member refused its vote, or would refuse it (§3.4, §3.6.1, §9.6). For
/// people only: the rules do not depend on it.
enum class vote_refusal : uint8_t {
  /// The vote was granted, or the member runs a version that gives no reason.
  unstated = 0,
  /// It is in a newer term.
  newer_term = 1,
  /// It leads, or hears from a leader.
  has_leader = 2,
  /// It has voted for another candidate in this term.
  has_voted = 3,
  /// Its log has entries that the candidate lacks.
  newer_log = 4,
};

} // namespace caf::raft
