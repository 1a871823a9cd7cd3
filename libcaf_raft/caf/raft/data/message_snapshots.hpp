#pragma once

#include "caf/raft/data/member_identity.hpp"
#include "caf/raft/data/snapshot.hpp"
#include "caf/raft/error.hpp"
#include "caf/raft/types.hpp"

// Messages between servers that transfer snapshots.

namespace caf::raft {

/// A chunk of the leader's snapshot, for a follower that needs entries that
/// were compacted (§5.2).
struct install_snapshot {
  member_identity from;
  term_t term;
  tenure_id tenure;
  /// The snapshot that the chunk belongs to.
  snapshot_head head;
  /// The number of the chunk. If it equals `head.chunks()`, the message has no
  /// chunk and asks how many the follower has stored.
  uint64_t number = 0;
  /// Null if the message only asks.
  chunk_ptr chunk;
  /// The number of the question, if this is one.
  uint64_t question = 0;
};

struct install_result {
  member_identity from;
  term_t term;
  tenure_id tenure;
  /// The last entry of the snapshot.
  entry_id last;
  /// All chunks before this one are stored.
  uint64_t next = 0;
  /// `no_space` if the follower cannot accept chunks at present, because its
  /// disk is full or it has a newer snapshot. The leader asks again later.
  errc code = errc::none;
  /// The question that this answers; zero if it answers a chunk.
  uint64_t question = 0;
};

} // namespace caf::raft
