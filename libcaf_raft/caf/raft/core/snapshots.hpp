#pragma once

#include "caf/raft/core/follower.hpp"
#include "caf/raft/core/raft_state.hpp"
#include "caf/raft/data/log_write.hpp"
#include "caf/raft/data/message.hpp"
#include "caf/raft/data/snapshot.hpp"
#include "caf/raft/settings.hpp"

#include <optional>

// The effects of snapshots on a log (§5.1, §5.2).

namespace caf::raft::core {

// -- compaction (§5.1) --------------------------------------------------------

/// How many entries one write removes at most: few enough that commits of
/// others do not have to wait.
constexpr uint64_t compaction_slice = 4096;

/// A snapshot is stored here that the state machine has reached. The entries
/// that it covers may be removed, and it may be sent to followers. Ignored if a
/// newer one is known.
void snapshot_available(raft_state& self, const snapshot_head_ptr& head);

/// Returns the snapshot for a follower that needs compacted entries; null if there is only a
/// checkpoint, and a whole snapshot has to be taken first.
snapshot_head_ptr snapshot_to_send(const raft_state& self);

/// Returns how many entries before the snapshot a leader keeps at most for
/// followers that are slow but alive. A follower that is receiving the previous
/// snapshot needs all entries after that one.
/// @pre There is a snapshot.
uint64_t most_entries_held(const raft_state& self, const settings& cfg);

/// Returns whether a leader keeps the entries after `match` for a follower that is down.
/// Checkpoints are frequent, and a restart of that follower must not cost a whole snapshot. So
/// the log may grow as long as `settings::snapshot_bytes` allows with snapshots.
bool keeps_entries_for_absent(const raft_state& self, index_t match,
                              const settings& cfg);

/// Removes the next slice of the entries that the snapshot covers, except those
/// that are kept for followers that are slightly behind. Only one such write is
/// in progress at a time.
/// @param needed Entries after this index are still needed.
/// @returns Empty if nothing can be removed now.
std::optional<log_write> next_compaction(raft_state& self, index_t needed,
                                         const settings& cfg);

/// The same, but keeps no entries for followers.
/// @pre The snapshot covers `last`.
std::optional<log_write> compact_up_to(raft_state& self, index_t last);

// -- installing a snapshot (§5.2) ---------------------------------------------

/// The effects of a chunk of a snapshot.
struct snapshot_outcome {
  /// Whether to store the chunk: the log lacks entries that the snapshot
  /// covers.
  bool wanted = false;
  /// To be sent at once: the log already has all of these entries.
  std::optional<append_result> answer;
};

/// Accepts the sender as the leader of the term. Everything that its snapshot
/// covers is committed.
///
/// If the log has the snapshot's last entry, or if more than that is committed
/// here, the logs match up to there, and the snapshot is not needed. The
/// entries after that one stay in any case: they may have been acknowledged.
snapshot_outcome on_snapshot(follower& self, const install_snapshot& msg,
                             time_point now);

/// The whole snapshot is stored here: replaces the log by an empty one that
/// starts after it. When the write is stored, the snapshot is acknowledged, and
/// the state machine may load it.
/// @param head As its sender announced it in the current term.
/// @returns Empty if the log has all of these entries by now.
std::optional<log_write> install(follower& self, const snapshot_head_ptr& head);

/// Like `install`, for a snapshot that is found when the process or a tenure
/// starts: it was received, but not installed. If the log has all entries that
/// it covers, these are committed now, and nothing else changes.
std::optional<log_write> install_found(raft_state& self,
                                       const snapshot_head_ptr& head);

/// Returns the snapshot that the state machine may load, as soon as the write
/// that installs it is stored; null otherwise. Returns it only once.
snapshot_head_ptr installed(raft_state& self);

} // namespace caf::raft::core
