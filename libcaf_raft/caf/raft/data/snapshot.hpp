#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/configuration.hpp"
#include "caf/raft/time.hpp"
#include "caf/raft/types.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>

namespace caf::raft {

/// The size of the chunks in which snapshots are written, sent and read. Only
/// the last chunk may be smaller.
constexpr size_t snapshot_chunk_bytes = 256 << 10;

/// Returns how many chunks hold this many bytes.
constexpr uint64_t chunks_for(uint64_t size) {
  return (size + snapshot_chunk_bytes - 1) / snapshot_chunk_bytes;
}

/// Identifies a snapshot: the state of the machine after `last` was applied,
/// and what must be known of the log up to there (§5.1). Snapshots with the
/// same head have the same bytes, whichever member took them, so a transfer can
/// begin with one and end with another.
struct snapshot_head {
  /// The last entry that the snapshot covers.
  entry_id last;
  /// The newest configuration as of `last`; may be a joint one.
  configuration_ptr members;
  /// The index of that configuration; at or before `last`.
  index_t members_index;
  /// The size of the content in bytes.
  uint64_t size = 0;
  /// The CRC-32C of the content.
  uint32_t checksum = 0;
  /// The latest time in the log up to `last`; zero if it has none.
  wall_time time{};
  /// The first release has taken the snapshot, so it lacks the bounds of nested
  /// types.
  bool is_of_first_release = false;
  /// How many of the first bytes of the content are the `ledger`. The bytes of
  /// the state machine follow.
  uint64_t ledger_size = 0;
  /// Those bytes are a checkpoint (`in_machine::checkpoints`). They are of use only to this
  /// member, and are never sent.
  bool is_checkpoint = false;

  /// Returns the number of chunks of the content.
  uint64_t chunks() const {
    return chunks_for(size);
  }

  /// Returns the size of a chunk in bytes; zero if there is no such chunk.
  size_t size_of_chunk(uint64_t number) const {
    auto rest = size - std::min(size, number * snapshot_chunk_bytes);
    return std::min<uint64_t>(rest, snapshot_chunk_bytes);
  }

  /// Returns whether both are the same snapshot. The members and the time need
  /// no comparison: they follow from `last`.
  bool is_same(const snapshot_head& other) const {
    return last == other.last && size == other.size
           && checksum == other.checksum;
  }
};

using snapshot_head_ptr = std::shared_ptr<const snapshot_head>;

/// A chunk of a snapshot; shared, since several receivers may wait for it.
using chunk_ptr = std::shared_ptr<const bytes>;

} // namespace caf::raft
