#pragma once

#include "caf/raft/data/snapshot.hpp"

#include <optional>
#include <string>

// A snapshot on its way into a backup. These types are stored and sent by their fields:
// add members only at their end.

namespace caf::raft {

/// A `snapshot_head` without the members of the group.
struct snapshot_summary {
  entry_id last{};
  uint64_t size = 0;
  uint32_t checksum = 0;
  wall_time time{};
  uint64_t ledger_size = 0;
  /// The state has this version of the state machine, or a later one.
  uint64_t version = 1;
  /// See `status::types`.
  std::string types{};

  bool operator==(const snapshot_summary&) const = default;

  /// An empty snapshot has one part, too.
  uint64_t parts() const {
    return std::max<uint64_t>(chunks_for(size), 1);
  }

  snapshot_head head() const {
    return {last, nullptr, index_t{}, size, checksum, time, false, ledger_size};
  }
};

/// Asks a member for a `snapshot_part`.
struct snapshot_request {
  /// The snapshot must cover this entry. If not set, it covers all that was acknowledged
  /// before the request. Zero asks for whichever snapshot the member has.
  std::optional<index_t> at_least{};
  /// For the parts after the first. Fails with `compacted` if the member does not have
  /// this snapshot.
  std::optional<snapshot_summary> of{};
  uint64_t number = 0;
};

struct snapshot_part {
  /// Not set if there is no such snapshot yet. Ask again, with `at_least`.
  std::optional<snapshot_summary> of{};
  bytes chunk{};
  index_t at_least{};
  /// With the first part: `outbox_counts::has_exchanged`, as of the snapshot or later.
  bool has_exchanged = false;
  /// Without `of`: the member has begun a snapshot.
  bool is_under_way = false;
};

} // namespace caf::raft
