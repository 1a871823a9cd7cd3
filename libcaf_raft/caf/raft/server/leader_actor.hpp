#pragma once

#include "caf/raft/assert.hpp"
#include "caf/raft/core/sleep.hpp"
#include "caf/raft/server/role_context.hpp"

#include <list>
#include <optional>
#include <set>
#include <variant>

namespace caf::raft {

/// One tenure as the leader: applies the rules (core/leader) and keeps the
/// order of their effects. Handlers note what they have changed, and `turn_ends`
/// acts on that. The local disk and the peers receive entries at the same time.
/// Each batch is encoded once for all peers.
class leader_state : public role<leader_state> {
public:
  static constexpr const char* name = "raft.leader";

  leader_state(scheduled_actor* self, role_setup setup);

  using role::on;

  void on(const append_commands& msg);
  void on(const append_result& msg);
  void on(const log_stored& msg);
  void on(const await_commit& msg);
  void on(const log_read& msg);
  void on(const read_index& msg);
  void on(const heartbeat_result& msg);
  void on(const request_vote& msg);
  void on(const peer_changed& msg);
  void on(role_wake msg);
  void on(end_role);
  void on(const install_result& msg);
  void on(const chunk_read& msg);
  void on(const request_change& msg);
  void on(const member_seen& msg);
  void on(const request_transfer& msg);
  void on(const disk_space& msg);
  void on(const node_heartbeat_changed& msg);
  void on(node_heartbeats msg);

  void on(const members_recorded& msg) {
    leader_.recorded = msg.index;
  }

  void on(const members_left_behind& msg) {
    leader_.left_behind = msg.members;
  }

  void on(const timeout_now&) {
    // A leader need not campaign.
  }

  /// Two leaders in one term: the election safety of Raft is broken (§3.2).
  template <from_leader T>
  void on(const T&) {
    CAF_RAFT_ASSERT(!"another leader in the same term");
  }

  void turn_ends();

private:
  /// The changes of one turn.
  struct changes {
    /// A disk has stored more, or somebody begins to wait for a commit.
    bool commit = false;
    /// There may be a reason for another configuration.
    bool members = false;
    /// A round of heartbeats for reads may be due.
    bool reads = false;
    /// There may be entries for the disk and for all followers.
    bool log = false;
    /// A follower that may get more entries or chunks.
    server_id peer{};
  };

  core::raft_state& state() override {
    return leader_.state;
  }

  void describe(status& result) const override;
  bool is_member(server_id id) const;

  /// Sets a timer for entries, chunks or reads that may be sent at `when`, even
  /// if no answer arrives.
  /// @param time The time at which `when` was determined.
  void wake_by(std::optional<time_point> when, time_point time);

  /// Ends the tenure.
  void resign();

  // -- commands and entries ---------------------------------------------------

  /// Returns why a command cannot be appended; `none` if it can.
  /// @param batch_bytes The size of the entries that are in the batch already.
  errc check(server_id origin, const proposal& x, size_t batch_bytes) const;
  void store_batch();
  void replicate(core::peer_record& peer, time_point time);
  void send_entries(core::peer_record& peer, const core::append_range& range,
                    const entries& content);
  void commit();
  void set_notice_timer();
  void send_notice(core::peer_record& peer);

  // -- heartbeats and reads ---------------------------------------------------

  using held_answer = std::variant<change_result, transfer_result>;

  /// Stands for one of `held_answers_` among the reads.
  static constexpr core::requester reader_for_answer{};

  /// For a success that no commit or election confirms. It counts as a read, and becomes
  /// `no_leader` if the tenure ends first.
  void reply_if_still_leading(server_id to, held_answer answer);
  void send_held_answer(errc code);
  void on_heartbeat_due();
  void tell_catalog_of_lag(time_point time);
  void ask_for_reads();
  void heartbeat_round();
  void send_heartbeat(const core::peer_record& peer);
  void tell(const core::read_queue::confirmed_reads& reads,
            errc code = errc::none, bool by_lease = false);
  /// Tells the server when the lease ends. Call it before sending anything that
  /// makes it shorter.
  void publish_lease();

  // -- leader_snapshots.cpp ---------------------------------------------------

  void ask_for_whole_snapshot(const core::peer_record& peer, time_point time);
  bool may_send_snapshots();
  void replace_refused_snapshot(core::peer_record& peer, time_point time);
  void send_snapshot(core::peer_record& peer);
  void send_chunk(server_id peer, const snapshot_head& head, uint64_t number,
                  const chunk_ptr& chunk, uint64_t question = 0);
  void forget_sender_if_done(core::peer_record& peer);
  index_t needed_by_followers() override;

  // -- leader_reconfiguration.cpp ---------------------------------------------

  void change_members();
  entry_id append_members(configuration conf);

  // -- leader_handover.cpp ----------------------------------------------------

  result_of<server_id> begin_transfer(server_id to);
  void transfer_before_stop();
  void give_up_transfer_if_late();
  void step_aside_if_needed();
  void give_way_to_priority();
  void step_down();
  void tell_node();

  core::leader leader_;
  /// A tenure begins with its no-op, and with members that it has not looked at.
  changes changed_{.members = true, .log = true};
  /// The value of `core::is_settled` when the members were last looked at.
  bool is_settled_ = false;
  /// With their receivers, in the order of their reads.
  std::list<std::pair<server_id, held_answer>> held_answers_;

  /// The frame that was encoded last. The next follower usually gets the same
  /// one.
  struct encoded_append {
    entry_id prev;
    index_t last;
    index_t commit;
    wire::frame_ptr frame;
  };

  encoded_append newest_frame_;
  /// True if the batch that is being collected has the time.
  bool batch_has_time_ = false;
  log_read_id last_read_;
  /// The entry whose commit our server waits for; zero if there is none.
  index_t server_awaits_;
  /// The earliest timer of `wake_by`.
  std::optional<time_point> batch_due_;
  bool notice_pending_ = false;
  /// Whether the timer for heartbeats is pending, or its first message.
  bool has_timer_ = true;
  /// This turn does not set that timer.
  bool falls_asleep_ = false;
  /// When heartbeats were last sent to all members.
  time_point asked_all_at_{};
  bool drains_ = false;
  /// The node was told this; empty before the first heartbeats.
  std::optional<core::succession> succession_;
  /// After a transfer has failed, the node begins none before this time.
  time_point next_succession_{};
  /// The member is stopping, and was asked to transfer leadership for that.
  bool stops_ = false;
  /// If the disk is full or stuck, do not try to transfer leadership again
  /// before this time.
  time_point next_step_aside_;
  time_point may_ask_for_snapshot_at_{};
  /// The same for followers whose disks are full.
  time_point may_ask_for_full_peer_at_{};
  /// The log has said that snapshots are held back.
  bool holds_back_snapshots_ = false;

  /// The last run of `tell_catalog_of_lag`.
  struct lag_check {
    index_t log_end{};
    bool has_told = false;
    time_point next{};
  };

  lag_check lag_check_;
};

} // namespace caf::raft
