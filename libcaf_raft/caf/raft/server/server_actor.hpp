#pragma once

#include "caf/raft/core/retention.hpp"
#include "caf/raft/interfaces/actors.hpp"
#include "caf/raft/server/applied_subscriptions.hpp"
#include "caf/raft/server/client_requests.hpp"
#include "caf/raft/server/leadership_checks.hpp"
#include "caf/raft/server/leadership_waiters.hpp"
#include "caf/raft/server/member_connections.hpp"
#include "caf/raft/server/member_shutdown.hpp"
#include "caf/raft/server/membership_requests.hpp"
#include "caf/raft/server/moved_members.hpp"
#include "caf/raft/server/role_host.hpp"
#include "caf/raft/server/server_setup.hpp"
#include "caf/raft/server/snapshot_scheduler.hpp"
#include "caf/raft/server/status_requests.hpp"
#include "caf/raft/server/vote_replies.hpp"

#include <map>
#include <memory>
#include <optional>
#include <random>
#include <span>
#include <string>
#include <vector>

namespace caf::raft {

/// The permanent address of a group's member. It dispatches messages: to its
/// role, to the applier, and to the objects that keep the requests of clients
/// and of other members.
class server_state {
public:
  using handle = server_actor;
  static constexpr const char* name = "raft.server";

  server_state(scheduled_actor* self,
               const std::shared_ptr<server_setup>& setup);

  handle::behavior_type make_behavior();

private:
  // -- from clients -----------------------------------------------------------

  void on(submit& msg);
  void on(submit_batch& msg);
  void on(const get_status& msg);
  void on(const get_log& msg);
  void on(const transfer_leadership& msg);
  void on(const change_members& msg);
  void on(const ask_is_leader& msg);
  void on(const subscribe& msg);
  void on(const request_snapshot& msg);
  void on(const stop_group& msg);
  void on(const confirm_leadership& msg);

  // -- from the node, the connections, the log --------------------------------

  void on(const formed& msg);
  void on(const not_formed& msg);
  void on(received& msg);
  void on(const peer_changed& msg);
  void on(const new_peers& msg);
  void on(const member_seen& msg);
  void on(connections_reported& msg);
  void on(recovered& msg);
  void on(const term_stored& msg);
  void on(const disk_space& msg);
  void on(const log_read& msg);

  // -- from the role, the applier and itself ----------------------------------

  void on(const role_ended& msg);
  void on(const log_too_old& msg);
  void on(const commands_appended& msg);
  void on(const own_commands_appended& msg);
  void on(role_answer& msg);
  void on(const members_known& msg);
  void on(const leader_known& msg);
  void on(const role_report& msg);
  void on(entries_applied& msg);
  void on(queries_answered& msg);
  void on(forward_waiting);
  void on(wake msg);

  // -- requests of clients and messages of other members ----------------------

  void accept(std::span<batched_request> requests, const reply_address& to);
  /// Forwards the requests that wait for a leader, once all messages that are
  /// already here were handled.
  void forward_soon();
  void forward_requests();
  leader_route route_to_leader() const;
  /// Whether this member is known to lead, and can still do so.
  bool leads_here() const;
  void compare_types(const member_identity& from, const std::string& types);
  bool may_be_repeated(const message& msg) const;
  bool is_newest_connection(const member_identity& from, uint64_t number);
  void on_peer_message(message& msg);
  void dispatch(message& msg);
  void leader_speaks();
  /// Entries up to this index are committed.
  void commit_reached(index_t index);
  /// When a request has to be answered whose client waits for that long.
  time_point deadline_of(timespan time_left) const;
  void arm();

  // -- snapshots (server_snapshots.cpp) ---------------------------------------

  void on(const snapshot_recovered& msg);
  void on(const snapshot_taken& msg);
  void on(const chunk_received& msg);
  void on(const snapshot_installed& msg);
  void on(const snapshot_loaded& msg);
  void on(snapshot_wake);

  /// Gives the state machine its initial state, and adapts the log to it.
  /// @returns False if the log needs a snapshot that is missing, or if the state
  ///          machine is ahead of it.
  bool begin_with_snapshot(role_handoff& first);
  void refuse_machine(index_t log_end) const;
  void take_snapshot_if_due();
  void tell_role_of_snapshot();

  // -- tenures and leaders (server_roles.cpp) ---------------------------------

  /// Starts the first role as soon as the log is read and the node belongs to a
  /// cluster.
  void begin();
  void start_role(next_tenure next);
  void leader_changed();
  void transfer_answered(const transfer_result& msg);
  void forward_transfers(const leader_route& route);

  // -- status and events (server_status.cpp) ----------------------------------

  void ask_for_report(request_id id);
  void report(request_id id, const status& value);
  status status_without_role() const;
  bool lacks_group_state(const status& value) const;
  std::string type_conflict_with(server_id id) const;
  void add_own_part(status& to) const;
  void add_symptoms(symptoms& to) const;
  group_event event(group_event::kind_t kind) const;

  // -- members (server_membership.cpp) ----------------------------------------

  /// Returns whether a committed configuration has removed that member.
  bool was_removed(server_id id) const;
  void tell_removed(server_id id);
  void tell_all_removed();
  void on_removed(index_t at);
  void refuse_as_removed(const submit& msg);
  void refuse_as_removed(const submit_batch& msg);
  void refuse_as_removed(const transfer_leadership& msg);
  void end_as_removed();

  // -- shutdown (server_shutdown.cpp) -----------------------------------------

  void transfer_before_stop();
  void continue_stop();
  bool announce_shutdown();
  term_t newest_term_left() const;
  void on_shutdown_notice(const shutdown_notice& msg);
  void finish();
  void end_last_role();

  scheduled_actor* self_;
  server_setup env_;
  std::mt19937_64 rng_;
  member_connections others_;
  applier_actor applier_;
  role_host roles_;
  vote_replies votes_;
  member_shutdown shutdown_;

  // -- known before the first role --------------------------------------------

  std::optional<storage::recovered_log> log_;
  cluster_id cluster_;
  configuration_ptr initial_;
  std::string waiting_for_;

  // -- the log ----------------------------------------------------------------

  disk_space disk_;
  /// The newest durable term.
  term_t stored_term_;
  index_t commit_index_;
  index_t applied_index_;
  /// The role was not told of the newest snapshot yet.
  bool is_snapshot_untold_ = false;
  /// Whether the state machine is still loading a snapshot.
  bool loading_ = false;
  /// The state machine has a state of its own disk, but the log is empty.
  bool machine_needs_snapshot_ = false;
  bool log_too_old_reported_ = false;
  /// The newest term that had a leader, and how many there were.
  term_t led_term_;
  uint64_t leader_changes_ = 0;

  // -- clients ----------------------------------------------------------------

  client_requests clients_;
  leadership_waiters leadership_;
  leadership_checks checks_;
  membership_requests membership_;
  status_requests reports_;
  applied_subscriptions subscriptions_;
  snapshot_scheduler snapshots_;
  core::retention retention_;
  /// Status requests that arrived before the log was read. An early answer
  /// could make the term seem to decrease later.
  std::vector<request_id> held_reports_;
  bool forward_pending_ = false;
  uint64_t wake_generation_ = 0;
  std::optional<time_point> armed_for_;

  // -- members ----------------------------------------------------------------

  placed_configuration committed_;
  configuration_ptr newest_;
  /// The index of the first known committed configuration that names this
  /// incarnation; empty until there is one.
  std::optional<index_t> admitted_at_;
  moved_members moved_;
  /// Why members are ignored until they connect again, for people.
  std::map<member_identity, std::string> type_conflicts_;
  /// The index of the configuration that has removed this member.
  std::optional<index_t> removed_at_;
};

} // namespace caf::raft
