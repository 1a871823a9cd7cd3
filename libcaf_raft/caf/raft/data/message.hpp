#pragma once

#include "caf/raft/configuration.hpp"
#include "caf/raft/data/founding.hpp"
#include "caf/raft/data/member_identity.hpp"
#include "caf/raft/data/message_members.hpp"
#include "caf/raft/data/message_snapshots.hpp"
#include "caf/raft/data/release.hpp"
#include "caf/raft/detail/bindings.hpp"
#include "caf/raft/detail/members.hpp"
#include "caf/raft/entry.hpp"
#include "caf/raft/error.hpp"
#include "caf/raft/time.hpp"
#include "caf/raft/types.hpp"
#include "caf/raft/vote_refusal.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <variant>
#include <vector>

// The messages between servers. `schemas/raft.capnp` defines them on the wire.
// `from` is not sent: the handshake of the connection establishes it.

namespace caf::raft {

// -- between the members of one group -----------------------------------------

/// Requests a vote (§3.4) or a pre-vote (§9.6).
struct request_vote {
  member_identity from;
  /// The term of the candidacy. For a pre-vote, the term that the candidacy
  /// would have.
  term_t term{};
  /// The candidate's tenure. The answer repeats it.
  tenure_id tenure{};
  bool pre_vote = false;
  /// The leader has asked the sender to campaign (§3.10), so a live leader is
  /// no reason to refuse.
  bool transfer = false;
  /// The last entry in the candidate's log.
  entry_id last{};
};

struct vote_result {
  member_identity from;
  /// The term of the request. For a pre-vote that is refused, the term of the
  /// member that refuses.
  term_t term{};
  tenure_id tenure{};
  bool pre_vote = false;
  bool granted = false;
  /// Why not, if it is not granted.
  vote_refusal reason = vote_refusal::unstated;
};

/// Entries for a follower's log (§3.5). All followers that need the same
/// entries get the same bytes.
struct append_entries {
  member_identity from;
  term_t term;
  tenure_id tenure;
  /// The entry before the first one of `entries`.
  entry_id prev{};
  /// The leader's commit index. The follower commits only up to the last entry
  /// of this message.
  index_t commit{};
  raft::entries entries{};
};

struct append_result {
  member_identity from;
  term_t term;
  tenure_id tenure{};
  bool success = false;
  /// On success, the last entry of the acknowledged message: all entries up to
  /// it are durable and match the leader's log. Not the follower's last index:
  /// later entries may come from another leader. On refusal, the index of the
  /// `prev` that did not match.
  index_t index;
  /// On refusal, the follower's last entry whose index is not above
  /// `prev.index` and whose term is not above `prev.term`. Entries after it
  /// cannot match (§3.5).
  entry_id hint{};
};

/// Shows that the leader is alive. It is separate from `append_entries` because
/// its answer promises nothing about the log and is sent at once, even while
/// the disk stalls.
struct heartbeat {
  member_identity from;
  term_t term;
  tenure_id tenure{};
  round_t round{};
  /// The leader's commit index, but not beyond what this follower has
  /// acknowledged in this tenure; zero if it has acknowledged nothing.
  index_t commit{};
  /// The last entry that this follower has acknowledged in this tenure, and the
  /// incarnation in which it did.
  index_t acknowledged{};
  incarnation_t incarnation{};
  /// The leader has not heard from this follower for an election timeout. Only
  /// for its status: the rules do not depend on it. Older leaders never set it.
  bool unheard = false;
  /// The priority for the answer. Not sent: the follower's server sets it.
  uint8_t own_priority = 0;
  /// Node heartbeats speak for the leader, so the follower may sleep (core/sleep.hpp).
  bool sleeps = false;
  /// The leader's own commit index, which tells the follower how far it is behind. Only
  /// for its status. Zero from 0.3.0.
  index_t leader_commit{};
  /// `lacks_state` for the answer. Not sent: the follower's server sets it.
  bool own_lack_of_state = false;

  bool operator==(const heartbeat&) const = default;

  CAF_RAFT_ALL_MEMBERS(from, term, tenure, round, commit, acknowledged,
                       incarnation, unheard, own_priority, sleeps,
                       leader_commit, own_lack_of_state)
};

struct heartbeat_result {
  member_identity from;
  term_t term;
  tenure_id tenure;
  round_t round;
  /// For this long after the heartbeat, the sender helps to elect no other leader
  /// (core/read_lease.hpp). Whole milliseconds are sent.
  timespan pledge{};
  /// The follower's priority to lead; zero while it is not fit to.
  uint8_t priority = 0;
  /// The follower is asleep. Otherwise it needs heartbeats.
  bool sleeps = false;
  /// Its node takes no leadership (`node::drain`).
  bool drains = false;
  /// Its disk is full.
  bool is_full = false;
  /// Its state machine has not got as far as the entry that added it, or applies nothing.
  bool lacks_state = false;

  bool operator==(const heartbeat_result&) const = default;

  CAF_RAFT_ALL_MEMBERS(from, term, tenure, round, pledge, priority, sleeps,
                       drains, is_full, lacks_state)
};

/// Tells a follower the commit index without waiting for the next entries or
/// heartbeat. Not beyond what the follower has acknowledged.
struct commit_notice {
  member_identity from;
  term_t term;
  tenure_id tenure;
  index_t commit;
};

/// The leader asks a follower that has the whole log to start an election at
/// once (§3.10).
struct timeout_now {
  member_identity from;
  term_t term;
  tenure_id tenure;
};

/// A client's command, forwarded to the leader.
struct proposal {
  request_id id;
  /// How long the client will still wait.
  timespan time_left{};
  bytes command;
  /// The command is an operation.
  bool is_operation = false;

  bool operator==(const proposal&) const = default;
};

/// Commands for the leader of exactly this term.
struct propose {
  member_identity from;
  term_t term;
  std::vector<proposal> proposals;
};

/// The result of a proposal: `errc::none` and the id of the entry as soon as it
/// is appended, or a code that says that it was not appended and never will be.
struct proposal_result {
  request_id id;
  errc code = errc::none;
  entry_id entry;

  bool operator==(const proposal_result&) const = default;
};

struct propose_result {
  member_identity from;
  term_t term;
  std::vector<proposal_result> results;
};

/// A follower asks for a read index: the entry that it must have applied before
/// it answers reads (§6.4).
struct read_index {
  member_identity from;
  term_t term;
  request_id id;
  /// The leader may rely on its lease instead of asking a quorum.
  bool by_lease = false;
};

struct read_index_result {
  member_identity from;
  term_t term;
  request_id id;
  errc code = errc::none;
  /// Reads may be answered once this index is applied.
  index_t index{};
  /// The commit index, but not beyond what this follower has acknowledged.
  index_t commit{};
  /// The leader has relied on its lease.
  bool by_lease = false;
};

/// Forwards a request for a leadership transfer (§3.10) to the leader of
/// exactly this term. The answer only says whether the transfer has begun; it
/// succeeds when the next leader is elected.
struct request_transfer {
  member_identity from;
  term_t term;
  request_id id;
  /// The next leader; if none, the voter that is furthest ahead.
  server_id to;
};

/// Whether a transfer has begun, and to which member.
struct transfer_result {
  member_identity from;
  term_t term;
  request_id id;
  errc code = errc::none;
  server_id to;
  /// Why not, for people. Not sent: only the leader's own server gets it.
  std::string text{};
};

/// The sender stops and does not lead this term. Requests that were forwarded
/// to it in this term or an earlier one, and that it has not answered before
/// this notice, were not appended and never will be.
struct shutdown_notice {
  member_identity from;
  term_t term;
};

/// Acknowledges a shutdown notice: its sender need not wait for us.
struct shutdown_notice_result {
  member_identity from;
  term_t term;
};

using message
  = std::variant<request_vote, vote_result, append_entries, append_result,
                 heartbeat, heartbeat_result, commit_notice, timeout_now,
                 propose, propose_result, read_index, read_index_result,
                 request_transfer, transfer_result, shutdown_notice,
                 shutdown_notice_result, install_snapshot, install_result,
                 request_change, change_result, removal_notice>;

/// A message and the group that it belongs to.
struct envelope {
  group_id group;
  message body;
  /// As for `identity_in_group`, which has made the sender in `body`.
  index_t joined{};

  CAF_RAFT_ALL_MEMBERS(group, body, joined)
};

// -- between nodes ------------------------------------------------------------

/// The lanes of a connection. Each keeps its order. Messages on the first two
/// overtake those on later ones (docs/internals/wire.md).
enum class lane : uint8_t { urgent, small, entries, chunks };

inline constexpr size_t lane_count = 4;

/// The first frame on a connection, from the node that opened it. Only that
/// node sends messages on the connection; the other one answers with `welcome`
/// or `refusal`.
struct hello {
  uint32_t version = 0;
  /// None if the sender does not belong to a cluster yet.
  cluster_id cluster{};
  server_id id;
  incarnation_t incarnation;
  /// Where the sender can be reached.
  std::string address;
  /// The member that the sender expects to reach.
  server_id to{};
  /// The index of the newest configuration that the sender has stored; empty if
  /// the sender must not be judged by it (`newest_stored`).
  std::optional<index_t> newest_configuration{};
  /// None before 0.2.0.
  library_release release = this_release;
};

/// The largest message body that this version accepts after the handshake. It
/// does not depend on settings, so that members with different settings can
/// form a cluster. The largest command that the settings allow fits into it.
inline constexpr size_t accepted_body_size = 257 << 20;

/// Accepts a connection, and names the member that answered.
struct welcome {
  uint32_t version = 0;
  cluster_id cluster{};
  server_id id{};
  incarnation_t incarnation;
  /// The largest message body that the member accepts after the handshake.
  size_t max_body_size = accepted_body_size;
  /// None before 0.2.0.
  library_release release = this_release;
};

enum class refusal_reason : uint8_t {
  version = 0,
  wrong_cluster = 1,
  wrong_id = 2,
  /// A configuration that is newer than any that the sender has names another
  /// incarnation of it: its directory was lost, or an old copy was restored.
  wrong_incarnation = 3,
  busy = 4,
  malformed = 5,
};

/// Refuses a connection and says why; the last frame on it.
struct refusal {
  refusal_reason reason = refusal_reason::malformed;
  std::string text;
};

/// A member that does not belong to a cluster yet introduces itself
/// (docs/internals/bootstrap.md).
struct introduce {
  member_identity from{};
  std::string address;
  /// The incarnation of the receiver.
  incarnation_t to{};
  /// The addresses of the initial members in order of their ids, as configured
  /// at the sender.
  std::vector<std::string> initial_members{};
  /// Empty if the sender founds no cluster, or runs 0.3.0.
  std::optional<founding_report> founding{};

  bool operator==(const introduce&) const = default;

  CAF_RAFT_ALL_MEMBERS(from, address, to, initial_members, founding)
};

enum class introduction_verdict : uint8_t {
  /// The lists are equal and the cluster has not formed yet; or the leader has
  /// yet to admit the sender.
  waiting = 0,
  /// The lists differ, or the sender is not the member that they describe.
  differs = 1,
  /// The cluster knows the sender under another incarnation: its directory was
  /// lost.
  lost_directory = 2,
  /// The cluster of the answering member has removed the sender or does not
  /// know it.
  not_a_member = 3,
};

struct introduction_answer {
  member_identity from;
  introduction_verdict verdict = introduction_verdict::waiting;
  std::string text;
};

/// The initial configuration, for a member that it lists or that a later
/// committed configuration lists.
struct bootstrapped {
  member_identity from{};
  cluster_id cluster{};
  configuration initial{};
  /// That later configuration. If empty, the initial configuration lists the
  /// receiver.
  std::optional<configuration> members{};
};

/// Describes the state machine of a group at the sender. Precedes the messages
/// of that group on a connection.
struct machine_types {
  group_id group;
  std::string description;
};

/// A sign of life of a node with several groups, in place of the heartbeats of
/// those that sleep (cluster/node_heartbeat_watch.hpp).
struct node_heartbeat {
  /// The node heartbeats of the receiver arrive at the sender.
  bool hears = false;
  /// How many groups the sender leads.
  uint64_t leads = 0;
};

/// Its name up to 0.3.0.
using pulse = node_heartbeat;

/// A message between a handle at one node and a member at another
/// (data/remote_protocol.hpp). Nodes with 0.2.0 do not know it.
struct relayed_text {
  /// Identifies the handle at its node. The answer repeats it.
  uint64_t handle = 0;
  bool is_answer = false;
  std::string text;
  /// The text is the body of a `client_message`, for any number of handles. Nodes with
  /// 0.3.0 do not know that.
  bool is_batch = false;

  bool operator==(const relayed_text&) const = default;

  CAF_RAFT_ALL_MEMBERS(handle, is_answer, text, is_batch)
};

using node_message
  = std::variant<hello, welcome, refusal, introduce, introduction_answer,
                 bootstrapped, machine_types, node_heartbeat, relayed_text>;

template <class T, class Variant>
constexpr bool is_kind_in = false;

template <class T, class... Ts>
constexpr bool
  is_kind_in<T, std::variant<Ts...>> = (std::same_as<T, Ts> || ...);

/// Compares two messages of one kind, member by member.
template <class T>
requires is_kind_in<T, message> || is_kind_in<T, node_message>
bool operator==(const T& x, const T& y) {
  return detail::tied_members(x) == detail::tied_members(y);
}

} // namespace caf::raft

CAF_RAFT_BOUND_MEMBERS(caf::raft::heartbeat, 10)
CAF_RAFT_BOUND_MEMBERS(caf::raft::heartbeat_result, 9)
CAF_RAFT_BOUND_MEMBERS(caf::raft::envelope, 2)
CAF_RAFT_BOUND_MEMBERS(caf::raft::introduce, 4)
CAF_RAFT_BOUND_MEMBERS(caf::raft::relayed_text, 3)

// Programs for 0.2.0 may rely on this. Our own build does without.
#ifndef CAF_RAFT_NO_TRANSITIVE_INCLUDES
#  include "caf/raft/symptoms.hpp"
#endif
