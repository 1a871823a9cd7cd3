#include "caf/raft/server/candidate_actor.hpp"

#include "caf/raft/core/membership.hpp"
#include "caf/raft/core/snapshots.hpp"

namespace caf::raft {

namespace {

core::candidate make_rules(role_setup& setup, time_point now, bool pre_vote) {
  auto& state = setup.begin_with->state;
  if (pre_vote)
    return core::become_pre_candidate(std::move(state), now, setup.cfg,
                                      setup.draw);
  return core::become_candidate(std::move(state), setup.transfer, now,
                                setup.cfg, setup.draw);
}

} // namespace

candidate_state::candidate_state(scheduled_actor* self,
                                 const std::shared_ptr<role_setup>& setup,
                                 bool pre_vote)
  : context_(self, *setup),
    candidate_(make_rules(*setup, context_.now(), pre_vote)),
    term_write_(setup->term_write) {
  post_self(self, role_wake{role_timer::start});
}

role_actor::behavior_type candidate_state::make_behavior() {
  return {
    [this](const request_vote& msg) { on(msg); },
    [this](const vote_result& msg) { on(msg); },
    [this](const append_entries& msg) { follow(msg); },
    [](const append_result&) { /* from an earlier leadership */ },
    [this](const heartbeat& msg) { follow(msg); },
    [](const heartbeat_result&) { /* from an earlier leadership */ },
    [this](const commit_notice& msg) { follow(msg); },
    [this](const timeout_now& msg) { on(msg); },
    [this](const install_snapshot& msg) { follow(msg); },
    [](const install_result&) { /* from an earlier leadership */ },
    [this](const append_commands& msg) { context_.refuse(msg); },
    [](const await_commit&) { /* only a leader is asked */ },
    [this](const read_index& msg) { context_.refuse(msg); },
    [this](const request_transfer& msg) { context_.refuse(msg); },
    [this](const request_change& msg) { context_.refuse(msg); },
    [](const commit_known&) { /* only followers have a leader */ },
    [](const member_seen&) { /* only leaders need this */ },
    [this](const report_role& msg) { on(msg); },
    [this](const disk_space& msg) {
      context_.free_space().reported(usable_space(msg));
    },
    [this](const peer_changed& msg) { on(msg); },
    [this](const new_peers& msg) { context_.add_peers(msg); },
    [this](const snapshot_stored& msg) {
      if (!context_.over())
        core::snapshot_available(candidate_.state, msg.head);
    },
    [](const chunk_received&) { /* from an earlier tenure as a follower */ },
    [this](end_role) { end(); },
    [this](const log_stored& msg) { on(msg); },
    [](const log_read&) { /* only leaders read */ },
    [](const chunk_read&) { /* only leaders read */ },
    [this](role_wake msg) { on(msg); },
  };
}

void candidate_state::begin() {
  context_.wake_at(candidate_.deadline, role_timer::election);
  auto question = core::ask(candidate_);
  for (auto id :
       core::others(candidate_.state.members(), candidate_.state.me.id))
    if (core::is_voter(candidate_.state.members(), id))
      context_.send(id, question);
  decide(core::tally(candidate_));
}

/// A pre-candidate is still in the term in which it was a follower: it keeps
/// its vote, and grants votes as a follower does. A candidate has voted for
/// itself.
void candidate_state::on(const request_vote& msg) {
  if (context_.over())
    return context_.give_back(msg);
  auto leader_is_alive = false;
  context_.answer(candidate_.state, msg, leader_is_alive);
}

void candidate_state::on(const vote_result& msg) {
  if (!context_.over())
    decide(core::count(candidate_, msg));
}

void candidate_state::follow(message msg) {
  if (context_.over())
    return context_.give_back(std::move(msg));
  context_.hand_off(std::move(candidate_.state), core::role_kind::follower,
                    false, std::make_shared<message>(std::move(msg)));
}

void candidate_state::on(const timeout_now& msg) {
  if (context_.over())
    return context_.give_back(msg);
  if (candidate_.pre_vote)
    context_.hand_off(std::move(candidate_.state), core::role_kind::candidate,
                      true);
}

void candidate_state::on(const log_stored& msg) {
  if (context_.over())
    return context_.give_back(msg);
  context_.note_stored(msg);
  candidate_.state.log.stored(msg.up_to);
  context_.send_votes(msg.up_to);
  context_.release_and_compact(candidate_.state,
                               candidate_.state.log.last_index());
  if (!candidate_.pre_vote)
    decide(core::count_own_vote(candidate_, term_write_, msg.up_to));
}

/// Asks a member for its vote if it was not connected before.
void candidate_state::on(const peer_changed& msg) {
  if (!context_.over() && msg.connected && candidate_.votes.count(msg.id) == 0
      && core::is_voter(candidate_.state.members(), msg.id))
    context_.send(msg.id, core::ask(candidate_));
}

void candidate_state::on(const report_role& msg) {
  if (context_.over())
    return;
  auto role = candidate_.pre_vote ? role_name::pre_candidate
                                  : role_name::candidate;
  context_.report(msg.id, describe(candidate_.state, role));
}

void candidate_state::on(role_wake msg) {
  if (context_.over())
    return;
  if (msg.timer == role_timer::start) {
    begin();
    return;
  }
  if (!context_.is_current(msg))
    return;
  // The election has timed out: start another one (§3.4).
  context_.campaign(std::move(candidate_.state));
}

void candidate_state::end() {
  if (!context_.over())
    context_.hand_off(std::move(candidate_.state), core::role_kind::follower);
  context_.leave();
}

void candidate_state::decide(core::tally_result outcome) {
  if (context_.over())
    return;
  switch (outcome) {
    case core::tally_result::pending:
      break;
    case core::tally_result::won:
      context_.hand_off(std::move(candidate_.state),
                        candidate_.pre_vote ? core::role_kind::candidate
                                            : core::role_kind::leader);
      break;
    case core::tally_result::lost:
      context_.hand_off(std::move(candidate_.state), core::role_kind::follower);
      break;
  }
}

} // namespace caf::raft
