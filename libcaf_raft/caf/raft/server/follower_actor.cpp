#include "caf/raft/server/follower_actor.hpp"

#include "caf/raft/core/membership.hpp"
#include "caf/raft/core/snapshots.hpp"

namespace caf::raft {

follower_state::follower_state(scheduled_actor* self,
                               const std::shared_ptr<role_setup>& setup)
  : self_(self),
    context_(self, *setup),
    follower_(core::become_follower(std::move(setup->begin_with->state),
                                    context_.now(), context_.cfg(),
                                    setup->draw)) {
  arm();
}

role_actor::behavior_type follower_state::make_behavior() {
  return {
    [this](const request_vote& msg) { on(msg); },
    [](const vote_result&) { /* from an earlier candidacy */ },
    [this](const append_entries& msg) { on(msg); },
    [](const append_result&) { /* from an earlier leadership */ },
    [this](const heartbeat& msg) { on(msg); },
    [](const heartbeat_result&) { /* from an earlier leadership */ },
    [this](const commit_notice& msg) { on(msg); },
    [this](const timeout_now& msg) { on(msg); },
    [this](const install_snapshot& msg) { on(msg); },
    [](const install_result&) { /* from an earlier leadership */ },
    [this](const append_commands& msg) { context_.refuse(msg); },
    [](const await_commit&) { /* only a leader is asked */ },
    [this](const read_index& msg) { context_.refuse(msg); },
    [this](const request_transfer& msg) { context_.refuse(msg); },
    [this](const request_change& msg) { context_.refuse(msg); },
    [this](const commit_known& msg) { on(msg); },
    [](const member_seen&) { /* only leaders need this */ },
    [this](const report_role& msg) { on(msg); },
    [this](const disk_space& msg) {
      context_.free_space().reported(usable_space(msg));
      retry_if_space_is_free();
    },
    [](const peer_changed&) { /* a follower only answers */ },
    [this](const new_peers& msg) { context_.add_peers(msg); },
    [this](const snapshot_stored& msg) { on(msg); },
    [this](const chunk_received& msg) { on(msg); },
    [this](end_role) { end(); },
    [this](const log_stored& msg) { on(msg); },
    [](const log_read&) { /* only leaders read */ },
    [](const chunk_read&) { /* only leaders read */ },
    [this](role_wake msg) { on(msg); },
  };
}

void follower_state::on(const request_vote& msg) {
  if (context_.over())
    return context_.give_back(msg);
  auto now = context_.now();
  core::on_candidacy(follower_, msg, now);
  auto alive = core::leader_is_alive(follower_, now, context_.cfg(),
                                     msg.from.id);
  // A member that has voted waits for the outcome of the election (§3.4).
  if (context_.answer(follower_.state, msg, alive))
    follower_.election_deadline = now + follower_.timeout;
}

void follower_state::on(const append_entries& msg) {
  if (context_.over())
    return context_.give_back(msg);
  auto outcome = core::on_append(follower_, msg, context_.now(),
                                 context_.free_space().available());
  report_leader();
  if (outcome.write)
    context_.store(std::move(*outcome.write));
  if (outcome.answer)
    context_.send(msg.from.id, *outcome.answer);
  context_.release(follower_.state);
}

void follower_state::on(const heartbeat& msg) {
  if (context_.over())
    return context_.give_back(msg);
  if (core::lacks_acknowledged(follower_, msg)) {
    context_.notify_server(
      log_too_old{follower_.state.log.last_index(), msg.acknowledged});
    return;
  }
  auto answer = core::on_heartbeat(follower_, msg, context_.now());
  report_leader();
  context_.send(msg.from.id, answer, lane_of_answer());
  context_.release(follower_.state);
}

/// Few answers are urgent. Those in between are to rounds for reads.
lane follower_state::lane_of_answer() {
  auto now = context_.now();
  if (now < urgent_again_)
    return lane::messages;
  urgent_again_ = now + context_.cfg().heartbeat_interval / 2;
  return lane::urgent;
}

void follower_state::on(const commit_notice& msg) {
  if (context_.over())
    return context_.give_back(msg);
  core::on_commit_notice(follower_, msg);
  context_.release(follower_.state);
}

void follower_state::on(const commit_known& msg) {
  if (context_.over())
    return;
  core::follow_commit(follower_, msg.commit);
  context_.release(follower_.state);
}

void follower_state::on(const timeout_now& msg) {
  if (context_.over())
    return context_.give_back(msg);
  if (core::may_campaign(follower_.state))
    context_.hand_off(std::move(follower_.state), core::role_kind::candidate,
                      true);
}

void follower_state::on(const log_stored& msg) {
  if (context_.over())
    return context_.give_back(msg);
  context_.note_stored(msg);
  context_.send_votes(msg.up_to);
  if (auto answer = core::acknowledge(follower_, msg.up_to))
    context_.send(follower_.state.leader, *answer);
  retry_if_space_is_free();
  context_.release_and_compact(follower_.state,
                               follower_.state.log.last_index());
}

void follower_state::retry_if_space_is_free() {
  if (context_.over() || !follower_.untaken
      || !context_.free_space().has(follower_.untaken->bytes))
    return;
  if (auto answer = core::ask_again(follower_))
    context_.send(follower_.state.leader, *answer);
}

// -- snapshots ----------------------------------------------------------------

void follower_state::on(const install_snapshot& msg) {
  if (context_.over())
    return context_.give_back(msg);
  auto outcome = core::on_snapshot(follower_, msg, context_.now());
  report_leader();
  if (outcome.answer)
    context_.send(msg.from.id, *outcome.answer);
  if (outcome.wanted) {
    offered_ = std::make_shared<const snapshot_head>(msg.head);
    post(self_, context_.snapshotter(),
         receive_chunk{follower_.state.group, offered_, msg.number, msg.chunk,
                       msg.question});
  }
  context_.release(follower_.state);
}

void follower_state::on(const chunk_received& msg) {
  if (context_.over())
    return;
  // The chunk may come from an earlier leader. The present leader offers its
  // snapshot anew.
  auto is_offered = offered_ && offered_->is_same(*msg.head);
  if (is_offered)
    context_.send(follower_.state.leader,
                  install_result{follower_.state.me, follower_.state.term,
                                 follower_.leader_tenure, msg.head->last,
                                 msg.next, msg.code, msg.question});
  if (!msg.complete)
    return;
  if (is_offered)
    offered_ = nullptr;
  auto write = core::install(follower_, msg.head);
  if (!write)
    return;
  context_.log().info("the log is replaced by snapshot "
                      + to_string(msg.head->last));
  context_.jump_to(msg.head->last.index);
  context_.store(std::move(*write));
}

void follower_state::on(const snapshot_stored& msg) {
  if (context_.over())
    return;
  core::snapshot_available(follower_.state, msg.head);
  context_.release_and_compact(follower_.state,
                               follower_.state.log.last_index());
}

void follower_state::on(const report_role& msg) {
  if (context_.over())
    return;
  auto learner = core::is_learner(follower_.state.members(),
                                  follower_.state.me.id);
  auto role = learner ? role_name::learner : role_name::follower;
  context_.report(msg.id, describe(follower_.state, role));
}

void follower_state::on(role_wake msg) {
  if (!context_.is_current(msg))
    return;
  if (core::election_due(follower_, context_.now()))
    context_.campaign(std::move(follower_.state));
  else
    arm();
}

void follower_state::end() {
  if (!context_.over()) {
    follower_.state.election_due = follower_.election_deadline;
    context_.hand_off(std::move(follower_.state), core::role_kind::follower);
  }
  context_.leave();
}

void follower_state::report_leader() {
  if (follower_.state.leader == reported_leader_)
    return;
  reported_leader_ = follower_.state.leader;
  context_.notify_server(
    leader_known{follower_.state.tenure, reported_leader_});
}

/// Keeps one timer pending. When it fires, the role checks whether it has heard
/// the leader meanwhile.
void follower_state::arm() {
  context_.wake_at(core::next_election_check(follower_, context_.now()),
                   role_timer::election);
}

} // namespace caf::raft
