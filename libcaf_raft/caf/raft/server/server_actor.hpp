#pragma once

#include "caf/raft/alarm.hpp"
#include "caf/raft/core/joined_members.hpp"
#include "caf/raft/core/lag_watch.hpp"
#include "caf/raft/core/machine_watch.hpp"
#include "caf/raft/core/priority.hpp"
#include "caf/raft/core/requests/open_requests.hpp"
#include "caf/raft/core/requests/own_proposals.hpp"
#include "caf/raft/data/deadline.hpp"
#include "caf/raft/interfaces/actors.hpp"
#include "caf/raft/server/applied_subscriptions.hpp"
#include "caf/raft/server/courier.hpp"
#include "caf/raft/server/event_subscribers.hpp"
#include "caf/raft/server/forwarded_commands.hpp"
#include "caf/raft/server/member_connections.hpp"
#include "caf/raft/server/member_shutdown.hpp"
#include "caf/raft/server/member_snapshots.hpp"
#include "caf/raft/server/member_versions.hpp"
#include "caf/raft/server/role_host.hpp"
#include "caf/raft/server/server_setup.hpp"
#include "caf/raft/server/waiting_clients.hpp"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

namespace caf::raft {

/// The permanent address of a group's member. It dispatches messages: to its
/// role, to the applier, and to the table of its clients' requests.
class server_state {
public:
  using handle = server_actor;
  static constexpr const char* name = "raft.server";
  static constexpr bool is_shared = true;

  server_state(scheduled_actor* self, server_setup_ptr setup);

  ~server_state();

  /// All messages enter here. Handlers only note what has changed: `turn_ends`
  /// does what follows for requests, the timer and a shutdown.
  template <class T>
  void take(T& msg) {
    now_ = now(self_);
    open_.time_is(now_);
    open_.lease_is(roles_.lease());
    on(msg);
    turn_ends();
  }

  // -- from clients -----------------------------------------------------------

  void on(submit& msg);
  void on(submit_batch& msg);
  void on(const get_status& msg);
  void on(const get_log& msg);
  void on(const transfer_leadership& msg);
  void on(const change_members& msg);
  void on(const ask_is_leader& msg);
  void on(const subscribe& msg);
  void on(const subscribe_applied& msg);
  void on(const stop_group& msg);
  void on(const confirm_leadership& msg);

  // -- from the node, the connections, the log, the snapshotter ---------------

  void on(const formed& msg);
  void on(const not_formed& msg);
  void on(received& msg);
  void on(const peer_changed& msg);
  void on(const new_peers& msg);
  void on(const node_heartbeat_changed& msg);
  void on(node_heartbeats msg);
  void on(const member_seen& msg);
  void on(const members_recorded& msg);
  void on(connections_reported& msg);
  void on(recovered& msg);
  void on(const term_stored& msg);
  void on(const disk_space& msg);
  void on(const log_read& msg);
  void on(const snapshot_recovered& msg);

  // -- from the role, the applier and itself ----------------------------------

  void on(const role_ended& msg);
  void on(const log_stored& msg);
  void on(const log_too_old& msg);
  void on(const commands_appended& msg);
  void on(const own_commands_appended& msg);
  void on(role_answer& msg);
  void on(const commit_known& msg);
  void on(const members_known& msg);
  void on(const leader_known& msg);
  void on(const role_report& msg);
  void on(const snapshot_installed& msg);
  void on(const damage_found& msg);
  void on(entries_applied& msg);
  void on(queries_answered& msg);
  void on(const snapshot_loaded& msg);
  void on(due_operations& msg);
  void on(version_changed& msg);
  void on(forward_waiting);
  void on(wake msg);

  // -- only about snapshots ---------------------------------------------------

  void on(const snapshot_taken& msg);

  template <core::one_of<request_snapshot, snapshot_wake, chunk_received> T>
  void on(const T& msg) {
    snapshots_.on(msg, now_);
  }

  // -- only for the courier ---------------------------------------------------

  template <core::one_of<batches_due, receiver_found, outcome_batch> T>
  void on(T& msg) {
    if (courier_)
      courier_->on(msg);
  }

private:
  struct page_question {
    get_log request;
    /// The entry that the last attempt did not find on disk.
    index_t missing{};
  };

  /// A question about the status, or for a page of the log, whose bounds are in
  /// the status.
  using question = std::variant<connections_reported, page_question>;

  struct open_page {
    get_log request;
    log_page page;
    /// The entry after the last one that the page may have.
    index_t end;
  };

  /// A member has announced another address than the configuration has.
  struct moved_member {
    member_seen seen;
    /// The address in the configuration. Empty if it does not name the member.
    std::string replaces{};
    /// Not to be reported before this time.
    time_point next{};
  };

  // -- turns, and messages of other members -----------------------------------

  void turn_ends();
  void forward_soon(bool takes_turns);
  void watch_machine();
  void set_timer();
  uint64_t draw();

  /// When a request has to be answered whose client waits for that long.
  time_point deadline_of(timespan time_left) const;
  bool is_newest_connection(const received& msg);
  /// Returns whether a committed configuration has removed that member.
  bool was_removed(server_id id) const;
  void on_peer_message(message& msg);
  void note_commit_of_leader(index_t committed);
  void note_heartbeat(heartbeat& x);
  void dispatch(message& msg);
  /// Entries up to this index are committed.
  void commit_reached(index_t index);
  group_event event(group_event::kind_t kind) const;

  // -- requests of clients (server_requests.cpp) ------------------------------

  void accept(waiting_clients::client from, timespan time_left,
              core::new_request&& x);
  server_id reachable_leader() const;
  template <class Request>
  void ask(server_id leader, const Request& msg) const;
  void forward_requests();
  void forward_commands(core::leader_of_term to);
  void note_results(const std::vector<proposal_result>& results);
  void note_appended(const std::vector<appended_command>& xs);

  // -- operations without a client (server_proposals.cpp) ---------------------

  bool may_propose() const;
  /// Whether the state machine does not keep up with the group, for whatever reason.
  bool cannot_apply() const;
  bool has_applied_admission() const {
    return admitted_at_ && applied_index_ >= *admitted_at_;
  }
  void propose_if_needed();
  void propose_own(std::vector<bytes> operations);
  void hand_over();
  time_point next_proposal_at() const;
  void note_due(std::optional<wall_time> next);
  void run_courier();

  // -- tenures and leaders (server_roles.cpp) ---------------------------------

  /// Starts the first role as soon as the log is read and the node belongs to a
  /// cluster.
  void read_directory();
  void begin();
  void start_role(next_tenure next);
  bool reaches_quorum() const;
  uint8_t offered_priority(index_t commit);
  bool may_sleep(const heartbeat& msg) const;

  // -- status (server_status.cpp) ---------------------------------------------

  void ask_for_report(question x);
  void report(ticket id, const status& value);
  std::string why_unusable(server_id id) const;
  void report_without_role();
  void report_end();
  void read_page(const page_question& asked, const status& bounds);
  void read_more(open_page x, index_t first);
  status status_without_role() const;
  void add_lag(status& to) const;
  void add_own_part(status& to) const;
  void add_symptoms(symptoms& to) const;

  // -- members (server_membership.cpp) ----------------------------------------

  bool admits_sender(const received& msg);
  member_seen in_this_group(member_seen node) const;
  void note_left_behind();
  void compare_addresses();
  void report_moved_members();
  time_point next_move_report_at() const;
  void tell_removed(server_id id);
  void tell_all_removed();
  void on_removed(index_t at);
  void end_as_removed();

  // -- shutdown (server_shutdown.cpp) -----------------------------------------

  void begin_shutdown(time_point limit);
  void stop_without(server_id id);
  void on_shutdown_notice(const shutdown_notice& msg);
  void finish();

  scheduled_actor* self_;
  server_setup_ptr setup_;
  const server_setup& env_ = *setup_;
  /// How many random numbers were drawn.
  uint64_t draws_ = 0;
  member_connections others_;
  machine_progress_ptr progress_ = std::make_shared<machine_progress>();
  applier_actor applier_;
  role_host roles_;
  member_versions versions_{env_, roles_};
  /// The time of the present turn.
  time_point now_{};
  alarm<wake> alarm_;
  std::optional<member_shutdown> shutdown_;
  /// Empty if the node sends no node heartbeats.
  std::optional<node_heartbeats> node_heartbeats_;

  // -- known before the first role --------------------------------------------

  std::optional<storage::recovered_log> log_;
  cluster_id cluster_;
  configuration_ptr initial_;
  std::string waiting_for_;

  // -- the log ----------------------------------------------------------------

  disk_space disk_space_;
  /// The newest durable term.
  term_t stored_term_;
  index_t commit_index_;
  index_t applied_index_;
  core::pace machine_pace_;
  /// The role releases these entries only after this turn, which may be the last for long.
  index_t told_commit_;
  core::lag_watch lag_;
  core::machine_watch machine_watch_{env_.cfg.election_timeout};
  bool log_too_old_reported_ = false;
  /// The newest term that had a leader, and how many there were.
  term_t led_term_;
  uint64_t leader_changes_ = 0;
  /// The last answers to our requests for votes while no leader is known, and
  /// when they came. For people.
  std::map<server_id, std::pair<vote_result, time_point>> votes_;

  // -- clients ----------------------------------------------------------------

  core::open_requests open_;
  waiting_clients clients_;
  forwarded_commands forwarded_;
  /// A `forward_waiting` is on its way.
  bool forward_pending_ = false;
  /// This turn handles it.
  bool has_forwarded_ = false;
  event_subscribers subscribers_;
  applied_subscriptions subscriptions_;
  member_snapshots snapshots_;
  /// Questions that no role has answered.
  std::map<ticket, question> questions_;
  /// Questions that wait for the connections of the node, in order.
  std::vector<get_status> at_node_;
  ticket last_ticket_;
  /// Pages that wait for their entries, by the ids of the reads.
  std::map<log_read_id, open_page> pages_;
  /// Numbers the reads for pages and subscriptions.
  log_read_id last_read_;

  // -- operations without a client --------------------------------------------

  core::own_proposals own_;
  /// As the applier has reported it. The leader compares it with its wall clock
  /// again at `look_at_clock_`.
  std::optional<wall_time> next_due_;
  time_point look_at_clock_{};
  /// `hand_over` does not try again before this time.
  time_point next_handover_{};
  /// As the applier has reported them.
  in_machine::outbox_counts outbox_;
  /// Null unless this member leads a group that has sent messages.
  std::unique_ptr<courier> courier_;

  // -- members ----------------------------------------------------------------

  placed_configuration committed_;
  configuration_ptr newest_;
  index_t newest_at_;
  core::joined_members joined_;
  /// As the role was last told.
  std::vector<member_identity> left_behind_;
  /// The index of the first known committed configuration that names this
  /// incarnation; empty until there is one.
  std::optional<index_t> admitted_at_;
  std::map<server_id, moved_member> moved_;
  /// The directories of the connected nodes.
  std::map<server_id, incarnation_t> directories_;
  /// The index of the configuration that has removed this member.
  std::optional<index_t> removed_at_;
};

} // namespace caf::raft
