#pragma once

// Messages between the member of a group and its clients.

#include "caf/raft/actor.hpp"
#include "caf/raft/catalog.hpp"
#include "caf/raft/client_membership.hpp"
#include "caf/raft/error.hpp"
#include "caf/raft/once.hpp"
#include "caf/raft/read_mode.hpp"
#include "caf/raft/requests.hpp"
#include "caf/raft/status.hpp"
#include "caf/raft/types.hpp"

#include <cstdint>
#include <vector>

namespace caf::raft {

using client_actor = receiver_of<outcome>;

/// A request of a client, sent to any member. The member sends exactly one
/// `outcome` to `reply_to`.
struct submit {
  /// Chosen by the client; the outcome repeats it.
  request_id id{};
  request_kind kind = request_kind::command;
  bytes payload;
  /// How long the client waits. Zero means `settings::request_timeout`.
  timespan time_left{};
  client_actor reply_to{};
  /// Only for a query or a barrier.
  read_as::mode mode{};
};

using batch_client_actor = receiver_of<outcome_batch>;

/// Several requests in one message, which costs much less than a `submit` for
/// each: for a client that serves many others. The member sends exactly one
/// outcome for each request, in any order and in any number of batches.
struct submit_batch {
  std::vector<batched_request> requests;
  batch_client_actor reply_to;
};

using log_page_receiver = receiver_of<log_page>;

struct get_log {
  request_id id;
  /// The first entry of the page. Zero means the first one in the log.
  index_t from;
  /// The most entries. A page also ends after 10,000 entries or 4 MiB, but has
  /// at least one entry if there is any.
  uint64_t limit = 100;
  log_page_receiver reply_to;
};

using status_receiver = receiver_of<status_report>;

struct get_status {
  request_id id{};
  status_receiver reply_to{};
  /// Whether to include `symptoms::connections`, which takes two more messages.
  bool connections = false;
};

/// Transfers leadership to `to`, or to the voter that is furthest ahead if `to`
/// is none. Any member accepts this request. The outcome follows when the new
/// leader is known.
struct transfer_leadership {
  request_id id{};
  server_id to;
  timespan time_left{};
  client_actor reply_to{};
};

/// Asks whether this member leads. Waits while an election is in progress. The
/// answer in the outcome is one byte: 1 if this member leads, otherwise 0.
struct ask_is_leader {
  request_id id{};
  timespan time_left{};
  client_actor reply_to{};
};

/// Asks this member whether it still leads. Unlike for `ask_is_leader`, its own
/// opinion does not count: a quorum answers heartbeats that are sent after the
/// request has arrived (§6.4). So when the request was sent, no member had been
/// elected in a newer term. The outcome names the term in `entry`. It is
/// `no_leader` at once if this member does not lead, and later if its
/// leadership ends first.
struct confirm_leadership {
  request_id id;
  client_actor reply_to;
};

/// Takes a snapshot of this member's state machine, or waits for the one in
/// progress. The outcome follows when the snapshot is durable and names its
/// last entry. The code is `rejected` if the state machine has no snapshots and
/// `no_space` if the disk is full.
struct request_snapshot {
  request_id id{};
  timespan time_left{};
  client_actor reply_to{};
  /// For a disk with damage: writes the snapshot even if there is one of the same
  /// entry, and then removes all entries that it covers from the log.
  bool replaces_log = false;
  /// A machine that is durable by itself takes only a checkpoint, unless this is set. The
  /// library sets it for other members and for backups.
  bool is_whole = false;

  CAF_RAFT_ALL_MEMBERS(id, time_left, reply_to, replaces_log, is_whole)
};

/// An event that is sent to subscribers.
struct group_event {
  enum class kind_t : uint8_t { role, leader, commit };
  kind_t kind = kind_t::role;
  term_t term;
  role_name role = role_name::follower;
  server_id leader;
  index_t commit_index;
};

using subscriber_actor = receiver_of<group_event>;

/// Subscribes to the events of a group. Begins with one event of each kind, for
/// the present state. The subscription ends with the subscriber. Keep its
/// handle: CAF ends an actor when its last handle is gone, and the group has
/// none.
struct subscribe {
  subscriber_actor who;
};

/// A command that the state machine of this member has applied.
struct applied_command {
  /// Names its index and its term. `visit_command` (group.hpp) decodes it.
  raft::entry entry;
};

/// Commands that a subscriber would have got next are gone: a snapshot has
/// replaced the entries up to `last`, or that entry has switched the version of the
/// state machine. What they did is in the state that this member, and every
/// linearizable query, shows from now on. The commands after `last` follow.
struct commands_compacted {
  index_t last;
};

using applied_subscriber = receiver_of<applied_command, commands_compacted>;

/// Subscribes to the commands that the state machine of this member applies,
/// beginning with entry `from`, which may be old or not exist yet. They come in
/// order, each once and after it was applied. The indexes in between belong to
/// entries of the library.
///
/// Further commands follow when `who` has handled those before: at most 64 KiB
/// or one command wait for it. The subscription ends with the subscriber or with
/// the member, and may end if a handler of `who` fails or returns a value. Keep the
/// handle of `who`, as for `subscribe`.
///
/// Through a `remote_group`, it goes on at whichever member can be reached, and
/// 256 KiB may wait. To learn why it ends, use `follow_commands` (feed.hpp).
struct subscribe_applied {
  applied_subscriber who;
  index_t from;
};

namespace as_client {

/// Returns the newest index that a typed handle has seen in an answer. With it,
/// `read_as::at_least` sees the commands of this handle at any member.
struct get_seen_index {};

/// Precedes the state in a message of `follow_state` (feed.hpp).
struct applied_state {
  /// The state includes exactly the commands up to this entry.
  index_t last;
};

/// A configuration is committed: see `follow_members` (feed.hpp).
struct members_committed {
  /// Its entry; zero for the members with which the cluster began.
  index_t index;
  configuration members;
};

/// The last message of a feed (feed.hpp): the group has ended in
/// this process, its member was removed, or the state cannot be read.
struct feed_ended {
  failure reason;
};

} // namespace as_client

namespace in_catalog {

/// To the catalog of a node: tells an actor of the members that run there, and of each
/// later start and end. Keep its handle, as for `subscribe`.
struct watch_members {
  receiver_of<member_started, member_ended> who;
};

} // namespace in_catalog

/// The member has left the group on this node.
struct stopped {};

using stop_listener = receiver_of<stopped>;

/// Stops this member: transfers leadership if it leads, answers the requests
/// that it has accepted, and then sends `stopped` to `reply_to`.
struct stop_group {
  /// The member stops after this time at the latest.
  timespan time_left{};
  stop_listener reply_to;
};

/// The interface of a member for the clients of its group.
using group_actor
  = receiver_of<submit, get_status, get_log, transfer_leadership,
                change_members, ask_is_leader, subscribe, request_snapshot,
                stop_group, confirm_leadership, subscribe_applied,
                submit_batch>;

// -- the typed handle (group.hpp) ---------------------------------------------

/// Precedes a query: answers it from this member's copy of the state, which may
/// be stale, without waiting.
struct local {};

/// Returns whether this member leads. Waits while an election is in progress.
struct is_leader {};

/// Returns the status of this member.
struct get_state {};

/// Transfers leadership to `member`, or to the voter that is furthest ahead if
/// `member` is none. Returns when the new leader is known.
struct transfer_to {
  server_id member;
};

/// Takes a snapshot of this member's state machine. Returns the index of its
/// last entry when the snapshot is durable.
struct make_snapshot {};

/// Stops this member of the group: transfers leadership if it leads and answers
/// the requests that it has accepted. The group keeps the member in its
/// configuration.
struct leave {};

} // namespace caf::raft

CAF_RAFT_BOUND_MEMBERS(caf::raft::request_snapshot, 3)

// Registers the messages between a group and its clients with CAF, which never
// serializes them. Each is named here, since a state machine may use one as its
// answer: CAF_RAFT_REGISTER leaves such a type the id that it has.
//
// Far above the first numbers, which applications and other libraries use for
// their own types, whether they include this file before or after these.
// docs/library/embedding.md lists the numbers that are taken.
CAF_BEGIN_TYPE_ID_BLOCK(caf_raft, caf::first_custom_type_id + 10000)

CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::outcome)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::log_page)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::status_report)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::group_event)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::stopped)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::submit)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::get_status)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::get_log)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::transfer_leadership)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::ask_is_leader)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::subscribe)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::stop_group)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::request_snapshot)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::make_snapshot)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::status)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::local)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::is_leader)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::get_state)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::transfer_to)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::leave)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::members_changed)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::change_members)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::get_members)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::configuration)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::change)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::confirm_leadership)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::applied_command)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::commands_compacted)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::subscribe_applied)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::outcome_batch)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::submit_batch)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::as_client::applied_state)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::as_client::members_committed)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::as_client::feed_ended)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::read_as::mode)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::read_as::stamp)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::as_client::get_seen_index)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::as_client::once)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::as_client::open_session)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::as_client::close_session)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::as_client::session_id)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::as_client::fate_of)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::as_client::fate)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::detail::sessions_due)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::in_catalog::create)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::in_catalog::open)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::in_catalog::list)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::in_catalog::remove)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::in_catalog::group_info)
CAF_RAFT_ADD_MESSAGE(caf_raft, std::vector<caf::raft::in_catalog::group_info>)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::in_catalog::move_group)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::in_catalog::retire_node)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::in_catalog::mend_group)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::in_catalog::drop_versions)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::in_catalog::get_overview)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::in_catalog::overview)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::in_catalog::recover_here)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::in_catalog::watch_members)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::in_catalog::member_started)
CAF_RAFT_ADD_MESSAGE(caf_raft, caf::raft::in_catalog::member_ended)

CAF_END_TYPE_ID_BLOCK(caf_raft)

namespace caf::raft {

namespace detail {

/// The first type id for the messages of state machines
/// (compat/machine_messages.hpp).
constexpr type_id_t first_machine_type_id = caf::id_block::caf_raft::begin
                                            + 250;

} // namespace detail

/// The first type id that is free for applications built on this library. The
/// ids before it are reserved for the messages between our actors.
constexpr type_id_t first_application_type_id = caf::id_block::caf_raft::begin
                                                + 500;

} // namespace caf::raft
