#include "caf/raft/server/leader_actor.hpp"

#include <string>

// How a leader hands over to another member (§3.10).

namespace caf::raft {

/// A request of this member without an id is for its shutdown.
void leader_state::on(const request_transfer& msg) {
  if (context_.over())
    return context_.refuse(msg);
  auto& state = leader_.state;
  auto is_stop = !msg.id && msg.from == state.me;
  stops_ = stops_ || is_stop;
  // Before the first commit no follower may have answered, so it is not known
  // which one can take over. A client need not wait for that.
  if (is_stop && !core::has_committed(leader_))
    return;
  // A transfer that is under way serves the shutdown, too.
  if (is_stop && leader_.transfer_in_progress)
    return;
  auto to = core::begin_transfer(leader_, msg.to, context_.now(),
                                 context_.cfg());
  if (!to)
    return context_.reply(msg.from.id,
                          transfer_result{state.me, state.term, msg.id,
                                          to.error().code, server_id{},
                                          to.error().text});
  context_.reply(msg.from.id, transfer_result{state.me, state.term, msg.id,
                                              errc::none, *to});
  pump();
  tell_successor();
}

void leader_state::transfer_before_stop() {
  on(request_transfer{leader_.state.me, leader_.state.term, request_id{},
                      server_id{}});
}

void leader_state::tell_successor() {
  if (auto request = core::ready_to_transfer(leader_))
    context_.send(leader_.transfer_in_progress->to, *request);
}

/// A member that is stopping tries another successor: the first one may be
/// suspended.
void leader_state::give_up_transfer_if_late() {
  if (!core::abandon_transfer(leader_, context_.now()))
    return;
  context_.log().warning("the transfer of leadership has timed out");
  if (stops_)
    transfer_before_stop();
}

void leader_state::on(const disk_space& msg) {
  context_.free_space().reported(usable_space(msg));
  if (msg.about_to_write > 0)
    core::on_large_write(leader_, msg.about_to_write, context_.now());
  disk_is_full_ = !msg.problem.empty();
  if (!context_.over())
    step_aside_if_needed();
}

/// Transfers leadership if the disk is full or stuck: with a full disk a leader
/// refuses writes, with a stuck one it answers none. Another member may do
/// better.
void leader_state::step_aside_if_needed() {
  auto now = context_.now();
  auto& cfg = context_.cfg();
  // The others must be able to elect a leader without this member.
  auto is_stuck = core::disk_is_stuck(leader_, now, cfg)
                  && core::others_are_quorum(leader_, now, cfg);
  if ((!is_stuck && !disk_is_full_) || now < next_step_aside_)
    return;
  auto to = core::begin_transfer(leader_, server_id{}, now, cfg);
  if (!to)
    return;
  next_step_aside_ = now + 5 * cfg.election_timeout;
  context_.log().warning(
    std::string{disk_is_full_ ? "the disk is full" : "the disk is stuck"}
    + ": transferring leadership to member " + to_string(*to));
  pump();
  tell_successor();
}

} // namespace caf::raft
