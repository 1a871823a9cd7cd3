#pragma once

#include "caf/raft/core/ledger/ledger.hpp"
#include "caf/raft/data/first_state.hpp"
#include "caf/raft/data/operation.hpp"
#include "caf/raft/data/stored_group.hpp"
#include "caf/raft/detail/thrown_by.hpp"
#include "caf/raft/server/server_setup.hpp"

#include <exception>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace caf::raft {

/// Owns the state machine. Applies the entries that the roles release, in order
/// and each exactly once, and answers queries. Reads entries from the log if
/// they are not in memory.
///
/// Snapshots are taken between entries, a piece at a time
/// (applier_snapshots.cpp): the machine creates a view of its state at one
/// index, and continues.
class applier_state final : private in_machine::outbox_port {
public:
  using handle = applier_actor;
  static constexpr const char* name = "raft.applier";

  applier_state(scheduled_actor* self, server_setup_ptr setup,
                server_actor server,
                machine_progress_ptr progress
                = std::make_shared<machine_progress>());

  void on(apply_entries& msg);
  void on(run_queries& msg);
  void on(log_read& msg);
  void on(wake);
  void on(stop);
  void on(const collect_due& msg);
  void on(const collect_batches& msg);

  void on(look_at_disk);

  // -- snapshots (applier_snapshots.cpp) --------------------------------------

  void on(const start_applying& msg);
  void on(const load_snapshot& msg);
  void on(const chunk_read& msg);
  void on(take_snapshot msg);
  void on(checkpoint_stored);
  void on(const chunk_written& msg);
  void on(view_more);
  void on(load_more);

  /// Applies all that a stopped member has of the group, and gives the machine away.
  /// For an applier that is no actor and has no handles; its `fatal` must throw.
  offline::first_state replay(offline::stopped_member& from,
                              const offline::stored_group& stored);

private:
  /// What waits for the machine's disk.
  struct disk_waits {
    /// Set if the next command does.
    in_machine::disk_wait command{};
    std::list<std::pair<query_request, in_machine::disk_wait>> queries{};
    /// The time until the next `look_at_disk`; it grows while nothing happens.
    timespan pause{};
    bool has_timer = false;
  };

  disk_waits& waits();

  bool command_waits() const {
    return waits_ && waits_->command;
  }

  size_t serve(query_request& query, queries_answered& to);
  query_answer answer(const query_request& query, in_machine::disk_wait& wait);
  bool go_on_with_queries();
  void note_side_work();
  void look_at_disk_soon();
  void work();
  void apply(const entry& entry, entries_applied& report);
  /// @param may_wait The machine may put the command off (`command_waits`).
  bytes run_command(entry_info entry, bytes_view command,
                    bool may_wait = false);
  void drop_applied();
  /// Stops the process with `machine_failed`, or halts this member.
  /// @param command The entry whose command has failed, if it was one.
  void fail(const std::string& problem, const std::string& reason,
            entry_id command = {});

  // -- operations (applier_operations.cpp) ------------------------------------

  /// An operation that is being applied.
  struct operation_call {
    entry_info entry;
    bytes_view command;
    applied_answer& result;
    bytes_view items;
  };

  void apply_operation(const entry& entry, applied_answer& result);
  /// Subscribers must skip this entry.
  void note_void(index_t index);

  void apply(const op::open_session& x, operation_call& call);
  void apply(const op::renew_session& x, operation_call& call);
  void apply(const op::close_session& x, operation_call& call);
  void apply(const op::once& x, operation_call& call);
  void apply(const op::settle& x, operation_call& call);
  /// In applier_keys.cpp.
  void apply(const op::keyed& x, operation_call& call);

  // -- timers -----------------------------------------------------------------

  void advance_time(wall_time of_leader);
  std::optional<wall_time> next_due();
  void session_ended(as_client::session_id id);
  void apply(const op::tick& x, operation_call& call);
  void apply(const op::fire& x, operation_call& call);

  // -- messages between groups (applier_outbox.cpp) ---------------------------

  void send(const core::group_address& to,
            in_machine::outgoing_message x) override;
  size_t backlog(const core::group_address& to) const override;
  bool is_full(const core::group_address& to) const override;
  void look_at_all_channels();
  void hand_out_batches();
  in_machine::outbox_counts count_messages() const;
  std::optional<wall_time> next_end_of_hold();
  bool check_sent(const settled_range& x);
  bool settle(const settled_range& x);
  void end_hold(as_client::session_id id);
  void apply(const op::deliver& x, operation_call& call);
  void apply(const op::route& x, operation_call& call);
  void apply(const op::acknowledge& x, operation_call& call);
  void apply(const op::notify& x, operation_call& call);
  void apply(const op::hold& x, operation_call& call);
  void apply(const op::summarize& x, operation_call& call);

  // -- versions, and entries that are skipped (applier_versions.cpp) ----------

  void apply(const op::switch_version& x, operation_call& call);
  bool can_apply(const entry& next);
  bool can_load();
  void note_skipped(const entry& entry, applied_answer& result);
  bool cannot_follow(std::string problem, uint64_t missing = 0);
  bool lacks_version(const std::string& what, uint64_t version);
  void enter_version();

  // -- snapshots (applier_snapshots.cpp) --------------------------------------

  void load(const snapshot_head_ptr& head, bool with_machine);
  bool begin_with_ledger();
  std::unique_ptr<state_loader> make_loader();
  void go_on_loading(bytes_view chunk);
  void ask_for_chunks();
  void cannot_load(const std::string& reason);
  void end_loading();
  void start();
  bool note_checkpoints();

  void begin_view_if_possible();
  void abandon_view();
  void view_piece();
  void read_view(size_t wanted);
  void view_more_soon();

  scheduled_actor* self_;
  server_setup_ptr setup_;
  const server_setup& env_ = *setup_;
  server_actor server_;
  machine_progress_ptr progress_;
  std::unique_ptr<state_machine> machine_ = env_.make_machine();
  /// A machine that keeps its state on a disk of its own has already applied
  /// the entries up to here.
  index_t known_to_machine_ = machine_->applied_index();
  core::ledger ledger_;
  /// The part of `ledger_.voids` that the server has not been told of yet.
  core::void_entries new_voids_;
  /// The last entry whose command the machine has got, also before a restart.
  index_t last_command_;
  in_machine::versions versions_ = machine_->runnable_versions();
  /// Why no more entries are applied, for people; empty if they are.
  std::string problem_;
  /// The machine has thrown, so its state must not be used any more.
  bool is_halted_ = false;
  /// The last applied entry.
  entry_id applied_;
  /// The latest time in the log up to there.
  wall_time time_{};
  /// The last `next_due` that the server was told.
  std::optional<wall_time> told_due_;
  bool has_warned_of_time_ = false;
  bool has_warned_of_timer_ = false;
  /// The last entry of the log at the start.
  entry_id log_end_;
  /// Local queries may be answered. Later entries do not change that,
  /// not even the one that removes this member.
  bool may_read_locally_ = false;
  /// The newest configuration that was applied.
  placed_configuration members_;
  /// The last released entry.
  index_t target_;
  /// Released entries that are in memory and not applied yet. There may be a
  /// gap between `applied_` and the first one.
  std::list<entry> backlog_;
  size_t backlog_bytes_ = 0;
  /// The releases that the server has not been told of yet.
  std::vector<released_entries> released_;
  bool reading_ = false;
  /// A turn was cut short; a `wake` is on its way to continue it.
  bool is_interrupted_ = false;

  /// Queries that arrived before the state machine had its initial state.
  std::vector<run_queries> early_queries_;
  bool started_ = false;

  /// Null until something has waited; most machines have no disk.
  std::unique_ptr<disk_waits> waits_;

  group_life life_;
  /// When a leader ends each hold that is not renewed, even if the replicated time stands still.
  std::map<as_client::session_id, time_point> hold_ends_;
  /// The entry that is being applied; none between entries.
  entry_id sending_entry_;

  /// What the server's courier has got, and may need.
  struct courier_view {
    /// None if there is no courier.
    term_t term{};
    std::set<channel_id> under_way{};
    /// These may have messages. Some occur more than once.
    std::vector<channel_id> changed{};
  };

  courier_view courier_;

  /// A snapshot that is being loaded.
  struct loading {
    snapshot_head_ptr head;
    /// False if the state machine is ahead of the snapshot: only the ledger is read.
    bool with_machine = true;
    bytes ledger_bytes{};
    /// Both are set when the ledger is complete, which names the version.
    std::optional<core::ledger> ledger{};
    std::unique_ptr<state_loader> to{};
    uint64_t asked = 0;
    uint64_t next = 0;
    /// How many chunks are to be read.
    uint64_t needed = 0;
  };

  loading loading_;

  /// A view that is being sent to the snapshotter.
  struct viewing {
    std::unique_ptr<state_view> from;
    bytes content;
    bool more = true;
    size_t allowed = 0;
    bool soon = false;
    /// The bytes that were applied since the last piece was read.
    size_t applied_bytes = 0;
  };

  viewing viewing_;
  /// A snapshot that was requested and cannot begin yet.
  std::optional<take_snapshot> wanted_snapshot_;
  /// Numbers the views: messages about earlier ones are ignored.
  uint64_t attempt_ = 0;
};

} // namespace caf::raft
