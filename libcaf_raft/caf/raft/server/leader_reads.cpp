#include "caf/raft/core/leader_membership.hpp"
#include "caf/raft/server/leader_actor.hpp"

#include <utility>

// Heartbeats, and the reads that they confirm (§6.4).

namespace caf::raft {

void leader_state::on_heartbeat_due() {
  auto now = context_.now();
  if (context_.cfg().check_quorum
      && !core::has_quorum(leader_, now, context_.cfg())) {
    context_.log().warning("no quorum has responded for an election timeout: "
                           "this member steps down");
    hand_off(core::role_kind::follower);
    return;
  }
  give_up_transfer_if_late();
  if (core::must_step_down(leader_) && !leader_.transfer_in_progress) {
    hand_off(core::role_kind::follower);
    return;
  }
  core::ask_stalled(leader_, now, context_.cfg());
  step_aside_if_needed();
  change_members();
  forget_removed();
  heartbeat_round();
  pump();
  release_and_compact();
  context_.wake_at(now + context_.cfg().heartbeat_interval,
                   role_timer::heartbeat);
}

void leader_state::heartbeat_round() {
  core::ask_all(leader_, context_.now());
  for (auto& [id, unused] : leader_.peers)
    context_.send(id, heartbeat_for(id));
  tell(core::take_confirmed_reads(leader_));
}

heartbeat leader_state::heartbeat_for(server_id peer) const {
  auto result = core::heartbeat_for(leader_, peer);
  result.unheard = !core::was_heard(leader_, peer, context_.now(),
                                    context_.cfg());
  return result;
}

/// Starts a heartbeat round for the waiting reads, or sets a timer for it.
void leader_state::ask_for_reads() {
  auto now = context_.now();
  if (auto late = leader_.timing.ask_all_at(); late && now >= *late) {
    heartbeat_round();
  } else if (core::wants_round(leader_, now)) {
    // There may be a thousand such rounds a second, and no read is confirmed by
    // a heartbeat that overtakes others.
    for (auto id : core::ask_quorum(leader_, now))
      context_.send(id, heartbeat_for(id), lane::messages);
    tell(core::take_confirmed_reads(leader_));
  }
  set_batch_timer(core::next_round_at(leader_), now);
}

void leader_state::on(const heartbeat_result& msg) {
  if (context_.over())
    return;
  core::on_incarnation(leader_, msg.from, context_.now(), context_.cfg());
  tell(core::on_heartbeat_result(leader_, msg, context_.now()));
  ask_for_reads();
}

void leader_state::on(const read_index& msg) {
  auto from = msg.from.id;
  if (context_.over() || (from != leader_.state.me.id && !is_member(from)))
    return context_.refuse(msg);
  leader_.reads.add({from, msg.id});
  ask_for_reads();
}

void leader_state::tell(core::read_queue::confirmed_reads reads, errc code) {
  auto& state = leader_.state;
  auto answer = [&](const core::requester& to, index_t commit) {
    context_.reply(to.member, read_index_result{state.me, state.term, to.id,
                                                code, reads.index, commit});
  };
  // Our server needs only the answer to its newest request.
  const core::requester* own = nullptr;
  for (auto& x : reads.readers)
    if (x.member == state.me.id)
      own = &x;
    else
      answer(x, core::commit_for(leader_, x.member));
  if (own != nullptr)
    answer(*own, index_t{});
}

} // namespace caf::raft
