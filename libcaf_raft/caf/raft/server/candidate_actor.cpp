#include "caf/raft/core/candidate.hpp"
#include "caf/raft/core/membership.hpp"
#include "caf/raft/server/role_context.hpp"

#include <utility>

namespace caf::raft {

namespace {

core::candidate begin_candidacy(core::raft_state state, const role_setup& setup,
                                time_point now) {
  if (setup.kind == core::role_kind::pre_candidate)
    return core::become_pre_candidate(std::move(state), now, setup.env->cfg,
                                      setup.draw);
  return core::become_candidate(std::move(state), setup.transfer, now,
                                setup.env->cfg, setup.draw);
}

/// One tenure as a candidate or pre-candidate: applies the rules
/// (core/candidate) and keeps the order of their effects.
class candidate_state : public role<candidate_state> {
public:
  static constexpr const char* name = "raft.candidate";

  candidate_state(scheduled_actor* self, role_setup setup)
    : role(self, std::move(setup)),
      candidate_(begin_candidacy(take_state(), setup_, now())) {
    post_self(self, role_wake{role_timer::start});
  }

  using role::on;

  void on(role_wake msg) {
    // The election has timed out: start another one (§3.4).
    if (msg.timer == role_timer::election)
      return campaign();
    set_election_timer(candidate_.deadline);
    for (auto id : core::others(state().members(), state().me.id))
      ask(id);
  }

  /// Asks a member for its vote if it was not connected before.
  void on(const peer_changed& msg) {
    if (msg.connected && candidate_.votes.count(msg.id) == 0)
      ask(msg.id);
  }

  void on(const vote_result& msg) {
    core::count(candidate_, msg);
  }

  void on(const log_stored& msg) {
    role::on(msg);
    core::count_own_vote(candidate_, setup_.term_write, msg.up_to);
  }

  /// A pre-candidate is still in the term in which it was a follower: it keeps
  /// its vote, and grants votes as a follower does. A candidate has voted for
  /// itself.
  void on(const request_vote& msg) {
    auto leader_is_alive = false;
    vote(msg, leader_is_alive);
  }

  /// Another member leads this term: ends the tenure, and lets the next role
  /// handle the message first.
  template <from_leader T>
  void on(const T& msg) {
    hand_off({.next = core::role_kind::follower,
              .unread = std::make_shared<message>(msg)});
  }

  void on(const timeout_now&) {
    if (candidate_.pre_vote)
      take_over();
  }

  void turn_ends() {
    release();
    compact();
    auto outcome = core::tally(candidate_);
    if (outcome == core::tally_result::lost)
      hand_off({.next = core::role_kind::follower});
    else if (outcome == core::tally_result::won)
      hand_off({.next = candidate_.pre_vote ? core::role_kind::candidate
                                            : core::role_kind::leader,
                .transfer = setup_.transfer});
  }

private:
  core::raft_state& state() override {
    return candidate_.state;
  }

  void describe(status& result) const override {
    result.role = candidate_.pre_vote ? role_name::pre_candidate
                                      : role_name::candidate;
  }

  void ask(server_id id) {
    if (core::is_voter(state().members(), id))
      send(id, core::ask(candidate_));
  }

  core::candidate candidate_;
};

} // namespace

role_actor spawn_candidate(actor_system& sys, const role_setup& setup) {
  return spawn_at<candidate_state>(sys, setup.env->role_place, setup);
}

} // namespace caf::raft
