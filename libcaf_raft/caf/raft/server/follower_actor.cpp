#include "caf/raft/core/membership.hpp"
#include "caf/raft/core/sleep.hpp"
#include "caf/raft/core/snapshots.hpp"
#include "caf/raft/server/role_context.hpp"

#include <algorithm>
#include <utility>

namespace caf::raft {

namespace {

/// If so many bytes do not fit, the log knows by itself that the disk is full.
constexpr size_t fits_any_reserve = 1 << 20;

/// One tenure as a follower: applies the rules (core/follower) and keeps the
/// order of their effects.
class follower_state : public role<follower_state> {
public:
  static constexpr const char* name = "raft.follower";

  follower_state(scheduled_actor* self, role_setup setup)
    : role(self, std::move(setup)),
      follower_(
        core::become_follower(take_state(), now(), cfg(), setup_.draw)) {
    set_timer();
  }

  using role::on;

  // -- the leader's messages --------------------------------------------------

  void on(const append_entries& msg) {
    if (core::lacks_acknowledged(follower_, msg))
      return notify_server(
        log_too_old{follower_.state.log.last_index(), follower_.credited});
    auto outcome = core::on_append(follower_, msg, now(), writes().room());
    if (outcome.write)
      store(std::move(*outcome.write));
    tell_leader(outcome.answer);
  }

  void on(const log_stored& msg) {
    role::on(msg);
    tell_leader(core::acknowledge(follower_, msg.up_to));
  }

  void on(const heartbeat& msg) {
    if (core::lacks_acknowledged(follower_, msg))
      return notify_server(
        log_too_old{follower_.state.log.last_index(), msg.acknowledged});
    auto answer = core::on_heartbeat(follower_, msg, now());
    // The server keeps this pledge.
    answer.pledge = cfg().lease_duration;
    answer.is_full = disk_is_full_;
    send(msg.from.id, answer);
  }

  void on(const commit_notice& msg) {
    core::on_commit_notice(follower_, msg);
  }

  void on(const commit_known& msg) {
    core::follow_commit(follower_, msg.commit);
  }

  // -- snapshots --------------------------------------------------------------

  void on(const install_snapshot& msg) {
    auto outcome = core::on_snapshot(follower_, msg, now());
    tell_leader(outcome.answer);
    if (!outcome.wanted)
      return;
    offered_ = std::make_shared<const snapshot_head>(msg.head);
    post(self_, env_.snapshotter,
         receive_chunk{follower_.state.group, offered_, msg.number, msg.chunk,
                       msg.question});
  }

  void on(const chunk_received& msg) {
    // The chunk may come from an earlier leader. The present leader offers its
    // snapshot anew.
    auto is_offered = offered_ && offered_->is_same(*msg.head);
    if (is_offered)
      send(follower_.state.leader,
           install_result{follower_.state.me, follower_.state.term,
                          follower_.leader_tenure, msg.head->last, msg.next,
                          msg.code, msg.question});
    if (!msg.complete)
      return;
    if (is_offered)
      offered_ = nullptr;
    auto write = core::install(follower_, msg.head);
    if (!write)
      return;
    setup_.say.info("the log is replaced by snapshot "
                    + to_string(msg.head->last));
    // The entries that it covers will not be applied.
    auto& released = setup_.handoff->released;
    released = std::max(released, msg.head->last.index);
    store(std::move(*write));
  }

  // -- elections --------------------------------------------------------------

  void on(const request_vote& msg) {
    auto time = now();
    // The sender may know better than node heartbeats that the leader has gone.
    wake_up(time, follower_.timeout);
    core::on_candidacy(follower_, msg, time);
    // A member that has voted waits for the outcome of the election (§3.4).
    if (vote(msg, core::leader_is_alive(follower_, time, cfg(), msg.from.id)))
      follower_.election_deadline = time + follower_.timeout;
  }

  void on(const timeout_now&) {
    if (core::may_campaign(follower_.state))
      take_over();
  }

  void on(role_wake) {
    has_timer_ = false;
    // A member that drains lets all others try first.
    auto delay = follower_.drains ? 2 * follower_.timeout : timespan{};
    if (core::election_due(follower_, now() - delay))
      campaign();
    else if (core::has_lost_leader(follower_, now()))
      // The next tenure knows no leader.
      hand_off({.next = core::role_kind::follower});
  }

  void on(end_role msg) {
    wake_up(now(), follower_.timeout);
    follower_.state.election_due = follower_.election_deadline;
    role::on(msg);
  }

  // -- sleep ------------------------------------------------------------------

  void on(const node_heartbeat_changed& msg) {
    if (msg.id == follower_.state.leader)
      wake_up(msg.last, core::timeout_in_turn(follower_, cfg()));
  }

  void on(node_heartbeats msg) {
    if (std::exchange(follower_.drains, msg.drains) != msg.drains)
      wake_up(now(), follower_.timeout);
  }

  // -- after each message -----------------------------------------------------

  void turn_ends() {
    if (!has_timer_ && !follower_.sleeps)
      set_timer();
    auto leader = follower_.state.leader;
    if (std::exchange(reported_leader_, leader) != leader)
      notify_server(leader_known{follower_.state.tenure, leader});
    // The leader would notice only later that entries were dropped for lack of
    // disk space.
    if (follower_.untaken && follower_.untaken->bytes <= writes().room())
      tell_leader(core::ask_again(follower_));
    ask_for_space();
    release();
    compact();
  }

private:
  core::raft_state& state() override {
    return follower_.state;
  }

  void describe(status& result) const override {
    auto learns = core::is_learner(follower_.state.members(), env_.me.id);
    result.role = learns ? role_name::learner : role_name::follower;
  }

  void ask_for_space() {
    auto bytes = follower_.untaken ? follower_.untaken->bytes : 0;
    auto must_grow = core::log_must_grow(follower_);
    auto needs_space = bytes > fits_any_reserve || must_grow;
    // While writes are under way, the log reserves what they use by itself.
    if (needs_space && writes().waits(now()))
      return;
    if (std::exchange(needs_space_, needs_space) || needs_space)
      post(self_, env_.disk,
           need_space{env_.group, needs_space ? bytes : 0, must_grow});
  }

  void tell_leader(const std::optional<append_result>& answer) const {
    if (answer)
      send(follower_.state.leader, *answer);
  }

  void wake_up(time_point heard, timespan timeout) {
    if (follower_.sleeps)
      send(follower_.state.leader, core::end_sleep(follower_, heard, timeout));
  }

  /// One timer is pending unless the role sleeps. When it fires, the role checks
  /// whether it has heard the leader meanwhile.
  void set_timer() {
    has_timer_ = true;
    set_election_timer(core::next_election_check(follower_, now()));
  }

  core::follower follower_;
  server_id reported_leader_;
  bool has_timer_ = false;
  /// As the log has last been told.
  bool needs_space_ = false;
  /// The snapshot that the present leader sends, as long as it is needed.
  snapshot_head_ptr offered_;
};

} // namespace

role_actor spawn_follower(actor_system& sys, const role_setup& setup) {
  return spawn_at<follower_state>(sys, setup.env->role_place, setup);
}

} // namespace caf::raft
