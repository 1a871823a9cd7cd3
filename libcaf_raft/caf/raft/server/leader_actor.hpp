#pragma once

#include "caf/raft/core/leader.hpp"
#include "caf/raft/core/snapshot_sender.hpp"
#include "caf/raft/server/role_context.hpp"

#include <map>
#include <optional>
#include <set>
#include <vector>

namespace caf::raft {

/// One tenure as the leader: applies the rules (core/leader) and keeps the
/// order of their effects. The local disk and the peers receive entries at the
/// same time. Each batch is encoded once for all peers.
class leader_state {
public:
  using handle = role_actor;
  static constexpr const char* name = "raft.leader";

  leader_state(scheduled_actor* self, const std::shared_ptr<role_setup>& setup);

  handle::behavior_type make_behavior();

private:
  void on(const request_vote& msg);
  void on(const append_result& msg);
  void on(const heartbeat_result& msg);
  void on(const append_commands& msg);
  void on(const await_commit& msg);
  void on(const read_index& msg);
  void on(const request_transfer& msg);
  void on(const request_change& msg);
  void on(const member_seen& msg);
  void on(const report_role& msg);
  void add_symptoms(symptoms& to) const;
  void on(const log_stored& msg);
  void on(const disk_space& msg);
  void on(const peer_changed& msg);
  void on(const log_read& msg);
  void on(role_wake msg);
  void end();

  // -- commands ---------------------------------------------------------------

  /// What limits the next command of a batch.
  struct batch_limits {
    /// The size of the largest command that every member accepts.
    size_t max_command = 0;
    /// The size of the entries that are in the batch already.
    size_t batch_bytes = 0;
  };

  /// Sends new entries to the disk and to the followers that may receive more,
  /// unless the batch waits for further commands.
  void pump();
  /// Returns why a command cannot be appended; `none` if it can.
  errc check(server_id origin, const proposal& x, const batch_limits& limits);
  entry_id append(server_id origin, const proposal& x);
  void append_time();
  bool runs_first_release(server_id peer) const;
  size_t max_command_size() const;

  // -- entries to the disk and the followers ----------------------------------

  void store_batch();
  void pump(server_id peer);
  void send_append(server_id peer, const core::append_range& range);
  void send_entries(server_id peer, const core::append_range& range,
                    const entries& content);
  /// Sets a timer for entries or reads that may be sent at `when`, even if no
  /// answer arrives.
  /// @param now The time at which `when` was determined.
  void set_batch_timer(std::optional<time_point> when, time_point now);
  void on_batch_due();

  // -- commits ----------------------------------------------------------------

  /// Advances the commit index if possible, and acts on the change.
  void commit();
  /// Releases entries to the applier that are committed and have become durable
  /// here. Compacts the log if possible.
  void release_and_compact();
  void tell_server_of_commit();
  void notice_commit();
  void notice_soon();
  void notice_everyone();
  void send_notice(server_id to, index_t commit);

  // -- snapshots (leader_snapshots.cpp) ---------------------------------------

  void on(const install_result& msg);
  void on(const snapshot_stored& msg);
  void on(const chunk_read& msg);

  void on_snapshots_due();
  void pump_snapshot(server_id peer);
  core::snapshot_sender& sender_for(server_id peer);
  void send_chunk(server_id peer, const snapshot_head& head, uint64_t number,
                  const chunk_ptr& chunk, uint64_t question = 0);
  void wake_for_snapshots(time_point when);
  void forget_sender_if_done(server_id peer);
  /// Returns the index after which entries stay in the log for followers that
  /// are only slightly behind.
  index_t needed_by_followers() const;

  // -- members (leader_membership.cpp) ----------------------------------------

  void change_members();
  void tell_of_slow_learners();
  entry_id append_members(configuration conf);
  bool is_member(server_id id) const;
  void forget_removed();
  void forget(server_id id);
  void step_down();

  // -- heartbeats and reads (leader_reads.cpp) --------------------------------

  /// What a leader does in every heartbeat interval.
  void on_heartbeat_due();
  void ask_for_reads();
  void heartbeat_round();
  heartbeat heartbeat_for(server_id peer) const;
  void tell(core::read_queue::confirmed_reads reads, errc code = errc::none);

  // -- transfer of leadership (leader_transfer.cpp) ---------------------------

  void transfer_before_stop();
  void tell_successor();
  void give_up_transfer_if_late();
  void step_aside_if_needed();

  void hand_off(core::role_kind next);

  scheduled_actor* self_;
  role_context context_;
  core::leader leader_;

  /// The frame that was encoded last. The next follower usually gets the same
  /// one.
  struct encoded_append {
    entry_id prev;
    index_t last;
    index_t commit;
    wire::frame_ptr frame;
  };

  encoded_append newest_frame_;

  /// Whether the batch that is being collected begins with the time.
  bool batch_has_time_ = false;

  /// Entries that are being read from the log for a member; one read per
  /// member.
  struct pending_read {
    request_id id;
    core::append_range range;
  };

  std::map<server_id, pending_read> reading_;
  request_id last_read_;

  /// For each member that has forwarded commands: the last entry whose commit
  /// its clients wait for.
  std::map<server_id, index_t> awaited_;
  /// The entry of `await_commit`; none once the server was told.
  index_t server_awaits_;
  /// The commit index that each member was last told.
  std::map<server_id, index_t> told_;
  /// Members that entries are withheld from, since they do not accept messages
  /// of that size.
  std::set<server_id> too_large_for_;
  /// Learners that were reported as too slow.
  std::set<server_id> slow_;
  bool notice_pending_ = false;
  std::optional<time_point> batch_due_;
  /// Whether to compact the log with the next batch.
  bool compaction_pending_ = false;
  /// The snapshots that are being sent, by receiver.
  std::map<server_id, core::snapshot_sender> senders_;
  std::optional<time_point> snapshots_due_;
  bool disk_is_full_ = false;
  /// The member is stopping, and was asked to transfer leadership for that.
  bool stops_ = false;
  /// If the disk is full or stuck, do not try to transfer leadership again
  /// before this time.
  time_point next_step_aside_;
};

} // namespace caf::raft
