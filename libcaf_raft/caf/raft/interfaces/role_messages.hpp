#pragma once

// Messages between a server and its role. actors.hpp lists the sender and
// receiver of each.

#include "caf/raft/client.hpp"
#include "caf/raft/core/disk_writes.hpp"
#include "caf/raft/core/priority.hpp"
#include "caf/raft/core/raft_state.hpp"
#include "caf/raft/core/requests/stages.hpp"
#include "caf/raft/data/message.hpp"
#include "caf/raft/data/snapshot.hpp"
#include "caf/raft/error.hpp"
#include "caf/raft/time.hpp"

#include <memory>
#include <string>
#include <vector>

namespace caf::raft {

/// The number under which a server keeps a question about its status.
using ticket = number<struct ticket_tag>;

// -- to the role --------------------------------------------------------------

// Reads, transfers and changes of the members reach the role as they are on the
// wire, also those of this member. The role answers the member that asks: the
// others itself, this one with `role_answer`. It answers all requests that it
// gets before `end_role`, also after the end of its tenure.

/// Commands for the leader, from clients of this member or forwarded by another
/// one. The server has checked that there is room for them.
struct append_commands {
  server_id origin;
  std::vector<proposal> commands;
  /// Repeated in the answer.
  request_id batch{};
  /// Operations without a client. The answer has a result for each.
  bool is_own = false;
  /// When the commands had their `time_left`. By default they do not expire.
  time_point since = time_point::max();
};

/// Commands wait at the server for room. The leader answers with `commit_known`
/// as soon as this entry is committed: the applier may be too busy to report it.
struct await_commit {
  index_t index;
};

/// Another member has announced its address, or that it does not belong to a
/// cluster yet.
struct member_seen {
  member_identity member;
  /// Empty if the member has no connection to us any more. Only servers are told
  /// that.
  std::string address{};
  bool unformed = false;
};

/// The leader of this term has told the server the commit index together with
/// the answer to a read. Not beyond what this member has acknowledged. A role
/// that has ended drops it: the next heartbeat carries the commit index, too.
/// Also the answer to `await_commit`.
struct commit_known {
  index_t commit;
};

/// Asks the role for its status. Answered by `role_report`.
struct report_role {
  ticket id;
};

/// A snapshot is durable here, and the state machine has applied all entries
/// that it covers.
struct snapshot_stored {
  snapshot_head_ptr head;
  /// None of these entries may stay in the log, since some are damaged.
  bool replaces_log = false;
};

/// This node sends node heartbeats. It says so again when it begins or ceases to drain, and
/// when its date was set.
struct node_heartbeats {
  bool drains = false;
};

/// Ends the tenure. The role answers with `role_ended`. For a role that has
/// already ended, this is the last message.
struct end_role {};

// -- from the role to itself --------------------------------------------------

/// Why a role wakes up. The last three are only for leaders.
enum class role_timer : uint8_t {
  /// The role has started.
  start,
  /// The election timeout of a follower or candidate.
  election,
  /// The next round of heartbeats is due.
  heartbeat,
  /// Entries, chunks or reads were held back, and may be sent although no
  /// answer has come.
  batch,
  /// The commit index was held back for entries that could carry it.
  commit_notice,
};

/// A timer of a role has fired.
struct role_wake {
  role_timer timer = role_timer::start;
  /// Only for an election: when the timer was to fire, and by how much that was
  /// postponed.
  time_point due{};
  timespan postponed{};
};

// -- to the server ------------------------------------------------------------

/// A message of the group from another member. The handshake has established
/// the sender.
struct received {
  message body;
  /// The number of the connection that the message arrived on, as in `admitted`.
  /// Zero if a role returns the message to its server.
  uint64_t connection = 0;
  /// The description of the sender's state machine, if this is the first message
  /// of the group after it; otherwise null.
  std::shared_ptr<const std::string> types{};
  /// As in `envelope`.
  index_t joined{};
};

/// The catalog has recorded the configuration at this index (core/joined_members.hpp).
struct members_recorded {
  index_t index;
  std::vector<std::pair<server_id, index_t>> joined{};
};

/// These members have announced a program that is too old for the group.
struct members_left_behind {
  std::vector<member_identity> members;
};

/// The state that one role passes to the next.
struct role_handoff {
  /// Null while a role has it.
  std::unique_ptr<core::raft_state> state
    = std::make_unique<core::raft_state>();
  core::disk_writes writes;
  /// The last entry that was released to the applier.
  index_t released;
  /// The configurations that the server was last told.
  placed_configuration newest{};
  placed_configuration committed{};
  /// The time from sending writes to the log until they are durable.
  core::latencies log_times{};
  core::priority_backoff backoff{};
};

/// A command from a client of this member that our own role has appended. The
/// server needs this when the entry is applied, so it usually learns it from the
/// applier (`released_entries`), but at the latest when the tenure ends.
struct appended_command {
  request_id id;
  entry_id entry;
  /// When it was appended.
  time_point at{};
};

/// The same, told by the role itself after every 64 KiB of such commands: the
/// server need not keep their payloads any more.
struct own_commands_appended {
  std::vector<appended_command> commands;
};

/// A tenure has ended, by itself or because the server ended it. `next` is the
/// role that should follow.
struct role_ended {
  tenure_id tenure{};
  std::shared_ptr<role_handoff> handoff{};
  core::role_kind next = core::role_kind::follower;
  /// Whether the leader asked for the next candidacy, or for the one that has
  /// been won (§3.10).
  bool transfer = false;
  /// A message that the next role must handle.
  std::shared_ptr<message> unread{};
  /// Those that the server may not know of yet. Other commands were named
  /// before, or refused, or were not appended and never will be.
  std::vector<appended_command> appended{};
};

/// This member has acknowledged entries to the leader that are missing in its
/// own log.
struct log_too_old {
  index_t last;
  index_t acknowledged;
};

/// Which commands the role has appended, in the order of `append_commands`. For
/// clients of this member, only those that it has refused (`appended_command`).
struct commands_appended {
  server_id origin;
  std::vector<proposal_result> results;
  request_id batch{};
  bool is_own = false;
};

/// The answer to a `read_index`, `request_transfer` or `request_change` of this
/// member. That to a read holds for its earlier reads, too.
struct role_answer {
  message body;
};

/// The newest configuration in the log, or the newest committed one, has
/// changed.
struct members_known {
  placed_configuration newest;
  placed_configuration committed;
  /// The configurations that were committed since the last such message.
  std::vector<entry_id> reached;
  index_t commit{};
};

/// The leader of the present term is known.
struct leader_known {
  tenure_id tenure;
  server_id leader;
};

/// The log begins after this snapshot, durably, and the state machine is about
/// to load it.
struct snapshot_installed {
  snapshot_head_ptr head;
};

/// The answer to `report_role`.
struct role_report {
  ticket id;
  status value;
};

} // namespace caf::raft
