#pragma once

// The typed interfaces of all actors. Actors know nothing else of each other.
// docs/internals/architecture.md shows which actor sends messages to which.
//
// A process that is no member of the group (remote_group.hpp):
//
//   client ──► remote_client ──► remote_dialer
//                    └──► member_link ~~► port_connection ──► group_router ──► server
//
// All messages are local and one-way: an answer is another message, sent to the
// handle in the request. There are no request timeouts, and no per-entry
// messages between threads (docs/internals/architecture.md).
//
// A message is in the mailbox of its receiver when `post` returns. So messages
// keep their order across actors, too: what a role tells the server before it
// releases entries arrives there before the applier's report on these entries.

#include "caf/raft/actor.hpp"
#include "caf/raft/client.hpp"
#include "caf/raft/cluster/node_heartbeat_watch.hpp"
#include "caf/raft/compat/message_types.hpp"
#include "caf/raft/data/durable.hpp"
#include "caf/raft/data/log_write.hpp"
#include "caf/raft/data/message.hpp"
#include "caf/raft/data/remote_protocol.hpp"
#include "caf/raft/error.hpp"
#include "caf/raft/interfaces/applier_messages.hpp"
#include "caf/raft/interfaces/courier_messages.hpp"
#include "caf/raft/interfaces/role_messages.hpp"
#include "caf/raft/interfaces/snapshotter_messages.hpp"
#include "caf/raft/interfaces/tcp_messages.hpp"
#include "caf/raft/storage/log_store.hpp"
#include "caf/raft/wire/frame.hpp"

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace caf::raft {

namespace in_machine {

struct restored_state;

} // namespace in_machine

/// Stops an actor in an orderly way.
struct stop {};

/// A timer message. Actors recognize outdated timers by their generation.
struct wake {
  uint64_t generation = 0;
};

/// Called when the process must stop because the state of its disk is unknown.
/// Does not return in a real node.
using fatal_handler = std::function<void(const failure&)>;

// -- the log ------------------------------------------------------------------

/// Stores one write after all that were sent before it. Acknowledged
/// cumulatively by `log_stored`, which goes to the group's role.
struct store {
  log_write write;
  /// When the write was sent to the log.
  time_point since{};
};

/// All writes of the group up to this one are durable. Only the log actor can
/// create this message.
struct log_stored {
  durable<write_id> up_to;
  /// When the first of the newly durable writes was sent to the log.
  time_point since{};
};

/// The newest term of the group that is durable. Only the log actor can create
/// this message. The server gets it before the role gets the `log_stored` of
/// the same write.
struct term_stored {
  durable<term_t> newest;
};

/// The space that is reserved on disk for records, in bytes, and what is wrong
/// with the disk, for people.
struct disk_space {
  size_t free_space = 0;
  std::string problem;
  /// How many bytes are written at once from now on, for any group. Zero if
  /// they are few.
  size_t about_to_write = 0;
  /// The log cannot grow, and little space is left.
  bool is_short = false;
  /// The part of `free_space` that may be used in spite of a `problem`.
  size_t last_reserve = 0;
};

/// The answer to `recover_group`.
struct recovered {
  result_of<storage::recovered_log> log = failure{};
};

/// The initial configuration is durable.
struct cluster_bootstrapped {
  cluster_id cluster;
  configuration_ptr initial;
};

/// The record of `store_founding` is durable.
struct founding_stored {};

using log_client = receiver_of<recovered, term_stored, disk_space>;

using stored_listener = receiver_of<log_stored>;

using bootstrap_client = receiver_of<cluster_bootstrapped, founding_stored>;

/// Reads what the log of a group holds. From then on, `server` is told of
/// durable terms and of the space on disk.
struct recover_group {
  group_id group;
  size_t max_recent_bytes = 0;
  log_client server;
};

/// Tells `to` which writes of the group are durable, beginning with those that
/// already are. Replaces the group's previous listener.
struct report_stored {
  group_id group;
  stored_listener to;
};

/// Makes the promises durable that the member is about to make to the other founders.
struct store_founding {
  founding_record record;
  bootstrap_client reply_to;
};

/// Makes the initial configuration durable, and removes the record of `store_founding`.
struct bootstrap_cluster {
  cluster_id cluster;
  configuration_ptr initial;
  bootstrap_client reply_to;
  /// The record stays, since a restored state has yet to be stored. After a crash, it
  /// tells the next process to do that.
  bool keeps_founding = false;
  /// The first writes of the groups, whose snapshots have that state.
  std::vector<log_write> first_writes{};
};

/// Removes a stopped group for good: the log actor its term, vote and entries, the
/// snapshotter its snapshots and types. Each answers when that is durable, also if
/// it does not know the group. Ask the snapshotter only after the log actor has
/// answered: a log without its snapshot counts as damage after a crash.
struct drop_group {
  group_id group;
  stop_listener reply_to;
  /// For the log actor: it only forgets the group's actors, so that others can start.
  bool keeps_data = false;
};

/// Stops the log actor once all writes that it has received are durable.
struct stop_log {
  stop_listener reply_to;
};

/// To itself: commit the queued writes.
struct drain {};

/// To itself: make the last commit durable if no other write has arrived.
struct sync_if_idle {};

/// A timer: seals the newest commit if no other one has followed.
struct seal_if_idle {};

/// From the node, once a second: look for files that somebody has removed. Open
/// files outlive their names, so the member would go on until its next start fails.
struct check_files {};

/// From a follower, for as long as an entry does not fit. A leader with other settings
/// may have accepted a command for which our reserve is too small.
struct need_space {
  group_id group;
  /// Zero if the entry is not needed any more.
  size_t bytes = 0;
  /// No compaction will make room, so the log may grow beyond `max_log_bytes`.
  bool must_grow = false;
};

using log_actor
  = receiver_of<recover_group, report_stored, store, store_founding,
                bootstrap_cluster, drain, sync_if_idle, seal_if_idle, wake,
                drop_group, stop_log, check_files, need_space>;

/// The answer to `read_log`.
struct log_read {
  log_read_id id;
  index_t first;
  result_of<entries> content = failure{};
};

using log_read_receiver = receiver_of<log_read>;

/// Reads entries from the log.
struct read_log {
  log_read_id id;
  group_id group;
  index_t first;
  /// The index after the last entry.
  index_t last;
  size_t max_bytes = 0;
  log_read_receiver reply_to;
};

using log_reader_actor = receiver_of<read_log, stop>;

// -- snapshots ----------------------------------------------------------------

/// Stores a restored state as the first snapshot of each group. Then sends `next` to the
/// log, with the first writes.
struct store_first_state {
  std::shared_ptr<const in_machine::restored_state> state;
  entry_id first;
  log_actor log;
  bootstrap_cluster next;
};

using snapshotter_actor
  = receiver_of<recover_snapshot, begin_snapshot, write_chunk, abandon_snapshot,
                receive_chunk, read_chunk, store_first_state, drop_group,
                dispose, wake, stop, check_files>;

// -- peers and connections ----------------------------------------------------

/// Sends a frame to the other node. It is dropped if there is no connection.
struct send_frame {
  wire::frame_ptr frame;
  lane by = lane::small;
  /// A `machine_types`: it is kept, and begins each later connection. It must
  /// be urgent, so that no message of its group overtakes it.
  bool has_types = false;
  /// With `has_types`: the frame is kept until `drop_group` names this group.
  group_id group{};
  /// If it still waits for the window at this time, it is dropped.
  time_point expires = time_point::max();
};

/// An outgoing connection has completed its handshake.
struct link_up {
  member_identity remote;
  /// None if the other node does not belong to a cluster yet.
  cluster_id cluster;
  library_release release = this_release;
  /// See `connection_status`.
  std::string tls_problem{};
};

/// The `connection_status::clock_offset` of an outgoing connection has changed.
struct clock_compared {
  timespan offset{};
};

/// An outgoing connection was lost or could not be made.
struct link_down {
  std::string reason;
  /// Set if the other node refused the handshake.
  std::optional<refusal> refused;
  /// TLS has failed, and the next attempt is made without it: at once, since
  /// nothing else is known to be wrong.
  bool next_is_plain = false;
  /// The other side has answered in HTTP.
  bool is_web_server = false;
};

/// What this node announces in handshakes from now on. The peer reconnects
/// unless only `newest_configuration` has changed.
struct new_hello {
  hello content;
};

/// The other node has just connected to us. If it could not be reached before,
/// the peer tries again at once.
struct peer_seen {};

using peer_actor = receiver_of<send_frame, drop_group, link_up, clock_compared,
                               link_down, new_hello, peer_seen, wake, stop>;

using peer_table = std::map<server_id, peer_actor>;

using resolver_actor
  = receiver_of<resolve_name, name_looked_up, address_tried, wake, stop>;

/// The connection to a member was made or lost. Messages in flight to it may be
/// lost.
struct peer_changed {
  server_id id;
  bool connected = false;
  /// None without a connection.
  library_release release{};
};

/// Replaces the table of peers.
struct new_peers {
  peer_table peers;
};

/// The answer to `report_connections`.
struct connections_reported {
  get_status question;
  std::vector<connection_status> connections;
};

using connections_receiver = receiver_of<connections_reported>;

/// Asks the node for its connections, to answer a client's question.
struct report_connections {
  get_status question;
  connections_receiver reply_to;
};

// -- roles --------------------------------------------------------------------

using role_actor = receiver_of<
  // from other members
  request_vote, vote_result, append_entries, append_result, heartbeat,
  heartbeat_result, commit_notice, timeout_now, install_snapshot,
  install_result,
  // from the server
  append_commands, await_commit, read_index, request_transfer, request_change,
  commit_known, member_seen, report_role, disk_space, peer_changed, new_peers,
  node_heartbeat_changed, node_heartbeats, snapshot_stored, chunk_received,
  members_recorded, members_left_behind, end_role,
  // from the log (or an earlier role), its reader, the snapshotter and itself
  log_stored, log_read, chunk_read, role_wake>;

// -- the applier --------------------------------------------------------------

using applier_actor
  = receiver_of<apply_entries, run_queries, log_read, wake, start_applying,
                load_snapshot, take_snapshot, chunk_read, chunk_written,
                checkpoint_stored, view_more, load_more, look_at_disk,
                collect_due, collect_batches, stop>;

// -- the server ---------------------------------------------------------------

/// To itself: forward the requests that have arrived in this turn. Not needed
/// for a request that arrives alone.
struct forward_waiting {};

/// The node belongs to a cluster.
struct formed {
  cluster_id cluster;
  configuration_ptr initial;
};

/// The node is unformed: it does not belong to a cluster yet, because the
/// cluster was not bootstrapped or has not admitted it, or its directory was
/// lost.
struct not_formed {
  std::string waiting_for;
};

using server_actor = receiver_of<
  // from clients: the interface of group_actor
  submit, get_status, get_log, transfer_leadership, change_members,
  ask_is_leader, subscribe, request_snapshot, stop_group, confirm_leadership,
  subscribe_applied, submit_batch,
  // from the node and the connections
  formed, not_formed, received, peer_changed, new_peers, member_seen,
  node_heartbeat_changed, node_heartbeats, connections_reported,
  // from the catalog
  members_recorded,
  // from the log and its reader
  recovered, term_stored, disk_space, log_read,
  // from the snapshotter
  snapshot_recovered, snapshot_taken, chunk_received,
  // from the role
  role_ended, log_stored, log_too_old, commands_appended, own_commands_appended,
  role_answer, commit_known, members_known, leader_known, role_report,
  snapshot_installed, damage_found,
  // from the applier
  entries_applied, queries_answered, snapshot_loaded, due_operations,
  version_changed,
  // for the courier
  batches_due, receiver_found, outcome_batch,
  // from itself
  snapshot_wake, forward_waiting, wake>;

/// The actor that `while_leading` has started has ended.
struct work_ended {};

/// Which server receives the messages of each group. The node changes the table
/// while its connections use it, since copies would cost time for each group. They
/// all run on the I/O thread.
struct route_table {
  std::map<group_id, server_actor> servers;
};

using route_table_ptr = std::shared_ptr<const route_table>;

// -- the node -----------------------------------------------------------------

/// To the connection: it is admitted.
struct admitted {
  /// Where its messages go. Null if only messages between nodes are accepted,
  /// because one of the two nodes does not belong to a cluster yet.
  route_table_ptr routes;
  welcome answer;
  /// Newer connections have larger numbers.
  uint64_t number = 0;
  /// Shared with the node actor, which runs on the same thread. May be null.
  std::shared_ptr<peer_traffic> traffic{};
};

/// To the connection, at the handshake or later: it must close.
struct not_admitted {
  refusal why;
};

using incoming_connection_actor
  = receiver_of<admitted, not_admitted, route_table_ptr, wake, stop>;

/// A node has connected and sent its hello.
struct hello_received {
  hello content;
  incoming_connection_actor connection;
  /// The address of the other side, for people; may be empty.
  std::string origin;
};

/// A message between nodes that arrived on an admitted connection.
struct node_message_received {
  member_identity from;
  /// As announced in the handshake; none if the sender did not belong to a
  /// cluster.
  cluster_id cluster;
  node_message body;
  /// As in `admitted`.
  uint64_t connection = 0;
};

/// An incoming connection has closed.
struct incoming_closed {
  /// None if the connection closed before the hello.
  member_identity from;
  incoming_connection_actor connection;
  std::string origin;
  std::string reason;
  /// Set if this node refused the connection, at the handshake or later.
  std::optional<refusal> refused;
  /// Whether the first bytes could be from a member, with or without TLS.
  bool may_be_member = false;
  /// They were a request of a member of etcd.
  bool is_etcd = false;
};

/// An outgoing connection of a peer was made, was lost or could not be made.
struct peer_link_changed {
  server_id id;
  peer_actor peer;
  bool connected = false;
  /// The member that answered.
  member_identity remote{};
  cluster_id cluster{};
  /// Why there is no connection.
  std::string reason{};
  std::optional<refusal> refused{};
  /// None without a connection.
  library_release release{};
  /// The address that was tried.
  std::string address{};
  std::string tls_problem{};
  /// As in `link_down`.
  bool is_web_server = false;
};

/// A peer passes on `clock_compared`.
struct peer_clock_changed {
  server_id id;
  peer_actor peer;
  timespan offset{};
};

/// A group has started on this node.
struct add_group {
  group_id group;
  server_actor server;
  /// The `announcement` of its state machine; empty if there is none.
  std::string types{};
  /// From its settings, for the pace of node heartbeats.
  timespan heartbeat_interval = settings{}.heartbeat_interval;
  timespan election_timeout = settings{}.election_timeout;
};

/// To itself: the next node heartbeats are due.
struct node_heartbeat_due {};

/// A group has stopped on this node.
struct remove_group {
  group_id group;
};

/// The newest configuration and the newest committed one that a group of this
/// node knows. Handshakes are checked against them.
struct configuration_known {
  group_id group;
  placed_configuration newest;
  placed_configuration committed;
};

/// The version of a member's state machine has changed, or the oldest one that it needs,
/// or it has halted.
struct machine_changed {
  group_id group;
};

using catalog_listener = receiver_of<configuration_known, machine_changed>;

/// The nodes with which `relayed_text` can be exchanged.
struct relay_peers {
  peer_table peers;
  /// Those with 0.3.0.
  std::set<server_id> without_batches{};
};

/// From now on, this actor gets the `relayed_text` of other nodes.
struct use_relay {
  receiver_of<relay_peers, node_message_received> relay;
};

/// From the role of a leader, whenever the content changes.
struct leadership_known {
  role_actor leader;
  /// Empty if the leadership has ended.
  std::optional<core::succession> next{};
};

/// Begins or ends `node::drain`.
struct drain_node {
  bool on = false;
  /// Called once when the node leads no group, unless the drain is ended first.
  std::function<void()> done{};
};

using node_actor = receiver_of<
  hello_received, node_message_received, incoming_closed, peer_link_changed,
  peer_clock_changed, add_group, remove_group, drop_group, configuration_known,
  report_connections, cluster_bootstrapped, founding_stored, listening,
  node_heartbeat_due, leadership_known, drain_node, use_relay, wake, stop>;

/// To the acceptor: accepts connections for a node at this address instead of
/// the previous one.
struct listen_at {
  node_actor owner;
  /// `HOST:PORT`
  std::string address;
  /// Called once: with the address and its port, also if the name cannot be
  /// resolved yet, or with the reason why the node cannot listen there.
  std::function<void(const result_of<std::string>&)> answer;
};

// -- processes that are no members --------------------------------------------

/// Answers on their way to remote clients.
struct routed_answers {
  std::vector<remote_answer> all;
  /// Afterwards no client waits for any of them.
  time_point expires = time_point::max();
};

/// Requests on their way to members. Each gets one answer, unless an actor on the way ends
/// or its time is up in the queue of a relay.
struct routed_requests {
  std::vector<remote_request> all;
  receiver_of<routed_answers> reply_to;
};

/// To a router: a member replaces the previous one of its group, or gets no more requests.
struct group_published {
  /// None for the only group of the router, which ends with it.
  group_id group;
  receiver_of<submit, get_status> member;
  bool has_ended = false;
  /// The name of the group in the catalog.
  std::string name{};
};

/// An actor to which the receiver has sent requests has ended, after its last answer.
struct local_member_ended {
  actor_id member = 0;
};

using group_router_actor
  = receiver_of<routed_requests, group_published, outcome, status_report,
                local_member_ended, forward_waiting>;

/// Asks the catalog for a `group_located`.
struct locate_group {
  group_id group;
};

/// The addresses of a group's members, as the catalog knows them.
struct group_located {
  std::vector<std::string> addresses;
};

/// A member of the group has started in this process, or is about to end.
struct local_member_changed {
  /// None if it ends.
  group_actor member;
  /// False while it joins or leaves.
  bool serves = false;
};

/// The catalog has ended, or has removed the group. The client ends with its local
/// member, or at once if it has none.
struct close_client {
  bool is_removed = false;
  /// These handles go on with another group. They get back their subscribers, and their
  /// requests that have had no effect.
  std::vector<receiver_of<submit, subscribe>> moved{};
};

/// To a typed handle: another group has taken the place of its own.
struct group_replaced {
  group_actor next;
  /// The former client ends when the last handle has released this.
  std::shared_ptr<void> former;
};

/// Stands in for a server. So it has the interface of `group_actor`, too.
using remote_client_actor = receiver_of<
  // from clients
  submit, get_status, get_log, transfer_leadership, change_members,
  ask_is_leader, subscribe, request_snapshot, stop_group, confirm_leadership,
  subscribe_applied, submit_batch,
  // from links and the dialer
  routed_answers, remote_found, remote_lost,
  // from the catalog
  group_located, local_member_changed, close_client,
  // from itself
  local_member_ended, forward_waiting, wake>;

} // namespace caf::raft

// Registers these messages with CAF, which never serializes them:
// `wire/` encodes the messages between nodes. A new message needs nothing here
// if one of these handles takes it.

namespace caf::raft::detail {

/// For actors whose handles are defined beside their code.
using other_actors
  = receiver_of<name_resolved, listen_at, stop_accepting, node_is_elsewhere,
                give_way, work_ended, machine_changed, relay_peers,
                locate_group, dial_remote, group_replaced, find_receiver>;

template <class... Ts, class T>
std::conditional_t<(__is_same(T, Ts) || ...), list<Ts...>, list<Ts..., T>>
operator|(list<Ts...>, list<T>);

template <class... Ts>
decltype((list<>{} | ... | list<Ts>{})) each_once(list<Ts...>);

/// Each place in a block takes a type id, of which the library has few.
template <class List>
using distinct = decltype(detail::each_once(List{}));

/// These have their ids from client.hpp.
using client_messages = joined<messages_to<group_actor>,
                               list<outcome, outcome_batch, status_report>>;

template <class... Ts>
joined<std::conditional_t<client_messages::has<Ts>, list<>, list<Ts>>...>
  without_client_messages(list<Ts...>);

template <class List>
using unnumbered = decltype(detail::without_client_messages(distinct<List>{}));

struct actor_messages
  : message_block<id_block::caf_raft::end,
                  unnumbered<messages_to<
                    server_actor, role_actor, applier_actor, log_actor,
                    log_reader_actor, snapshotter_actor, node_actor, peer_actor,
                    resolver_actor, incoming_connection_actor,
                    remote_client_actor, group_router_actor, other_actors>>> {};

static_assert(actor_messages::end <= first_machine_type_id);

} // namespace caf::raft::detail

CAF_RAFT_NUMBER_MESSAGES(raft::detail::actor_messages)
