#pragma once

#include "caf/raft/detail/bindings.hpp"
#include "caf/raft/time.hpp"
#include "caf/raft/types.hpp"
#include "caf/raft/vote_refusal.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace caf::raft {

/// The last answer of another member to our request for its vote or pre-vote.
struct vote_reply {
  server_id from;
  bool granted = false;
  vote_refusal reason = vote_refusal::unstated;
  /// The time since it arrived.
  timespan age{};
};

/// Counts for another node, over all groups and connections.
struct peer_traffic {
  uint64_t sent_bytes = 0;
  uint64_t received_bytes = 0;
  /// How often a connection to it could not be made, or ended.
  uint64_t failures = 0;
};

/// The connection that carries our messages to another member.
struct connection_status {
  server_id id;
  std::string address;
  bool connected = false;
  /// Why there is no connection, for people. Empty if there is one, or while
  /// the first attempt is under way.
  std::string problem;
  /// Why TLS does not protect the connection, for people. Empty if it does, or
  /// if the settings do not ask for it.
  std::string tls_problem{};
  /// The version of this library that the member runs, as in `status::version`.
  /// Empty without a connection.
  std::string version{};
  peer_traffic traffic{};
  /// Set if the member did not answer at the address that it announces, but then did at
  /// `address`: the announced one and the error, for people.
  std::string address_problem{};
  /// By how many whole seconds the member's clock is certainly ahead of ours; negative if it
  /// is behind. Measured every 3 s. Zero without a connection, and for members with 0.3.0.
  timespan clock_offset{};

  CAF_RAFT_ALL_MEMBERS(id, address, connected, problem, tls_problem, version,
                       traffic, address_problem, clock_offset)
};

/// A snapshot that the leader sends to another member.
struct snapshot_transfer {
  server_id to;
  /// How many chunks the member has stored, of how many.
  uint64_t stored = 0;
  uint64_t chunks = 0;
};

namespace in_machine {

/// A group's messages to other groups (outbox.hpp), as one member has applied them.
struct outbox_counts {
  /// The group has ever sent a message.
  bool has_sent = false;
  /// It has ever got a message, or may have delivered one.
  bool has_exchanged = false;
  /// It neither sends nor takes messages until a backup has saved it.
  bool is_held = false;
  /// The messages that are not acknowledged yet, and the size of their commands.
  uint64_t messages = 0;
  uint64_t size_in_bytes = 0;
  /// The number of receivers whose backlog is full.
  uint64_t full_backlogs = 0;

  bool operator==(const outbox_counts&) const = default;
};

/// Messages to one receiver that the leader has tried in vain for three election timeouts.
struct stalled_messages {
  /// Its id, or its name in quotes.
  std::string receiver{};
  uint64_t messages = 0;
  timespan waited{};
  /// For people.
  std::string problem{};
};

} // namespace in_machine

inline constexpr auto held_by_backup_text = "a backup has yet to save it";

/// Describes `symptoms::is_machine_stuck`.
inline constexpr auto machine_is_stuck_text
  = "the state machine is stuck: it makes no progress although work waits";

/// A possible `status::trouble`.
inline constexpr std::string_view snapshot_too_large_text
  = "the snapshot that this member needs is larger than its snapshot_map_bytes";

/// What may keep a member, its group or a request waiting. `explain` draws the
/// conclusions.
struct symptoms {
  /// The status is that of a `remote_group`, in a process that is not a member.
  /// `connections` then have addresses, but no ids.
  bool is_remote = false;
  /// `settings::election_timeout`. Longer times than this are unusual.
  timespan election_timeout{};
  /// This member was removed from the group.
  bool is_removed = false;
  /// The state machine is loading a snapshot.
  bool is_loading = false;
  /// The connections to the other nodes. Only in answers to a `get_status` that
  /// asks for them.
  std::vector<connection_status> connections;
  /// The answers to our requests for votes since we last knew a leader.
  std::vector<vote_reply> votes;
  /// For how long the log has stored nothing although writes wait for it. Empty
  /// if none waits.
  std::optional<timespan> log_waits;
  /// How long the oldest open request of this member's clients has waited.
  timespan oldest_request{};
  /// For how long the state machine has had queries without answering one.
  timespan query_runs{};
  /// A snapshot is being taken, or was requested and has to wait.
  bool takes_snapshot = false;
  /// Why the last attempt to take a snapshot failed, for people. Empty if it
  /// succeeded.
  std::string snapshot_problem;

  // Only set on the leader:

  /// The member that is to lead next; none if no transfer is in progress.
  server_id transfer_to;
  std::vector<snapshot_transfer> snapshots_sent;
  /// Learners that fall behind faster than they catch up, so that they are not
  /// promoted.
  std::vector<server_id> slow_learners;
  /// How `node_settings::members` contradicts the cluster and what helps, for
  /// people; empty if it does not. Only a leader is sure to know all members.
  std::string list_problem{};

  // Only set on other members:

  /// Another member leads, but for an election timeout this one has had no
  /// connection to it, has not heard from it, or was not heard there. Requests
  /// at this member wait.
  bool is_leader_unreachable = false;

  // Set on all members:

  /// For how long no entry was committed, although a leader is known and this member has
  /// stored entries that wait for that.
  timespan commit_waits{};
  /// Entries, queries or a snapshot wait for the state machine, which has made no progress
  /// for ten election timeouts, and for at least 10 s.
  bool is_machine_stuck = false;
  in_machine::outbox_counts outbox{};
  /// Only set on the leader.
  std::vector<in_machine::stalled_messages> stalled_receivers{};
  /// Some of the other groups that this node leads and that have stalled receivers.
  std::vector<group_id> stalled_senders{};
  /// Empty outside of a catalog. Unlike its id, a group's name outlasts a restore.
  std::string group_name{};
  /// How much of the snapshot that is being taken exists so far. Empty if none has begun.
  std::optional<uint64_t> snapshot_bytes{};
  /// Some of the other groups whose members at this node know no leader.
  std::vector<group_id> groups_without_leader{};

  CAF_RAFT_ALL_MEMBERS(is_remote, election_timeout, is_removed, is_loading,
                       connections, votes, log_waits, oldest_request,
                       query_runs, takes_snapshot, snapshot_problem,
                       transfer_to, snapshots_sent, slow_learners, list_problem,
                       is_leader_unreachable, commit_waits, is_machine_stuck,
                       outbox, stalled_receivers, stalled_senders, group_name,
                       snapshot_bytes, groups_without_leader)
};

} // namespace caf::raft

CAF_RAFT_BOUND_MEMBERS(caf::raft::connection_status, 6)
CAF_RAFT_BOUND_MEMBERS(caf::raft::symptoms, 16)
