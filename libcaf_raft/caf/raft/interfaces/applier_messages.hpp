#pragma once

// Messages between the applier and its server and role. actors.hpp lists the
// sender and receiver of each.

#include "caf/raft/bytes.hpp"
#include "caf/raft/configuration.hpp"
#include "caf/raft/core/ledger/ledger.hpp"
#include "caf/raft/data/snapshot.hpp"
#include "caf/raft/data/state_machine_work.hpp"
#include "caf/raft/entry.hpp"
#include "caf/raft/interfaces/role_messages.hpp"
#include "caf/raft/machine_version.hpp"
#include "caf/raft/symptoms.hpp"
#include "caf/raft/time.hpp"
#include "caf/raft/types.hpp"

#include <optional>
#include <string>
#include <vector>

namespace caf::raft {

/// What the server needs to know of entries that may be applied. The applier
/// forwards it with its next report, which saves a message for each release.
struct released_entries {
  index_t last;
  index_t commit_index{};
  /// When `last` became durable here, and when it was known to be committed.
  time_point stored{};
  time_point committed{};
  /// Those since the last release; some may belong to later entries.
  std::vector<appended_command> appended{};
};

/// From the role: all entries up to `about.last` are committed and durable
/// here, so they never change. Those that are not in memory are missing in
/// `content`: the applier reads them from the log.
struct apply_entries {
  released_entries about;
  entries content;
};

/// The first message to the applier: the state that the state machine begins
/// with. Queries wait for it.
struct start_applying {
  /// The snapshot to load; null if there is none.
  snapshot_head_ptr snapshot{};
  /// The entry before the first one to apply, and the newest configuration as
  /// of that entry.
  entry_id last{};
  placed_configuration members;
  /// The last entry of the log, committed or not.
  entry_id log_end{};
  cluster_id cluster{};
};

/// From the role: replaces the state by that of a snapshot. The entries after
/// it follow.
struct load_snapshot {
  snapshot_head_ptr head;
};

/// Begins a snapshot of the present state. The server is told of the result by
/// `snapshot_taken`.
struct take_snapshot {
  bool is_checkpoint = false;
  /// As in `begin_snapshot`.
  bool is_transient = false;
};

/// From the server: the checkpoint that was taken last is durable.
struct checkpoint_stored {};

/// To itself: look whether the machine's disk has done what a call waits for.
struct look_at_disk {};

/// From the server to itself: a request for a snapshot may have reached its
/// deadline, or a failed snapshot is to be tried again.
struct snapshot_wake {};

/// To itself: read the next piece of the view.
struct view_more {};

/// To itself: ask for the next chunks of the snapshot that is being loaded.
struct load_more {};

/// The state machine has the state of this snapshot.
struct snapshot_loaded {
  snapshot_head_ptr head;
  core::void_entries voids{};
  in_machine::outbox_counts outbox{};
};

/// The version of the state machine has changed, or whether this member can follow
/// the group. Precedes the report on that entry or snapshot.
struct version_changed {
  /// Without what only the server knows.
  machine_version_status value;
  /// The version for whose lack it waits; zero if there is none.
  uint64_t missing = 0;
};

struct run_queries {
  std::vector<query_request> queries;
};

/// The state machine has applied all entries up to `last`.
struct entries_applied {
  index_t last;
  /// The number of entries since the last report, and the size of their
  /// records.
  uint64_t count = 0;
  uint64_t bytes = 0;
  /// The answers to all entries since the last report, in order.
  std::vector<applied_answer> answers{};
  /// What the role has released since the last report; not all of it is applied
  /// yet.
  std::vector<released_entries> released{};
  /// Those since the last report.
  core::void_entries voids{};
  /// When the next timer is due or the next session ends.
  std::optional<wall_time> next_due{};
  /// `state_machine::bytes_of_kept_history`
  uint64_t history_bytes = 0;
  in_machine::outbox_counts outbox{};
};

/// From the server of a leader: asks for `due_operations`.
struct collect_due {
  wall_time now;
  size_t max_command_bytes = 0;
};

/// The first of the operations whose time is `until` or earlier.
struct due_operations {
  wall_time until;
  std::vector<bytes> operations{};
};

struct query_answer {
  request_id id;
  bytes answer{};
  /// No answer: this member has not received the state of the group yet, or a
  /// local query before its restart may have seen a newer one.
  bool too_early = false;
  /// What the state machine threw; empty if it answered.
  std::string error{};
  /// No answer: the version that runs does not know the query.
  bool needs_update = false;
  /// The last entry in the state that has answered.
  index_t index{};
};

struct queries_answered {
  std::vector<query_answer> answers;
};

} // namespace caf::raft
