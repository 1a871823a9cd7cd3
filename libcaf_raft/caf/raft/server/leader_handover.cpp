#include "caf/raft/server/leader_actor.hpp"

#include <algorithm>
#include <string>

// When a leader stops working: it hands over to another member (§3.10), or its
// group sleeps (core/sleep.hpp).

namespace caf::raft {

result_of<server_id> leader_state::begin_transfer(server_id to) {
  auto result = core::begin_transfer(leader_, to, now(), cfg());
  // The successor needs the entries that wait in a batch.
  if (result)
    changed_.log = true;
  return result;
}

/// A request of this member without an id is for its shutdown.
void leader_state::on(const request_transfer& msg) {
  auto& own = leader_.state;
  auto is_stop = !msg.id && msg.from == own.me;
  stops_ = stops_ || is_stop;
  // Before the first commit no follower may have answered, so it is not known
  // which one can take over. A client need not wait for that.
  if (is_stop && !core::has_committed(leader_))
    return;
  // A transfer that is under way serves the shutdown, too.
  if (is_stop && leader_.transfer_in_progress)
    return;
  transfer_result result{own.me, own.term, msg.id, errc::none, server_id{}};
  if (auto to = begin_transfer(msg.to)) {
    result.to = *to;
  } else {
    result.code = to.error().code;
    result.text = to.error().text;
  }
  reply(msg.from.id, std::move(result));
}

void leader_state::transfer_before_stop() {
  on(request_transfer{leader_.state.me, leader_.state.term, request_id{},
                      server_id{}});
}

/// A member that is stopping tries another successor: the first one may be
/// suspended.
void leader_state::give_up_transfer_if_late() {
  if (!core::abandon_transfer(leader_, now()))
    return;
  setup_.say.warning("the transfer of leadership has timed out");
  if (stops_)
    transfer_before_stop();
}

void leader_state::on(const disk_space& msg) {
  role::on(msg);
  disk_is_full_ = !msg.problem.empty();
  if (disk_is_full_)
    stay_awake();
  step_aside_if_needed();
}

/// Transfers leadership if the disk is full or stuck: with a full disk a leader
/// refuses writes, with a stuck one it answers none. Another member may do
/// better.
void leader_state::step_aside_if_needed() {
  auto time = now();
  // The others must be able to elect a leader without this member.
  auto is_stuck = writes().is_stuck(time, cfg())
                  && core::others_are_quorum(leader_, time, cfg());
  if ((!is_stuck && !disk_is_full_) || time < next_step_aside_)
    return;
  // If all disks are full, each leader must stay long enough to free space.
  auto pause = 5 * cfg().election_timeout;
  if (!is_stuck && cfg().frees_space && time < leader_.since + pause)
    return;
  auto to = begin_transfer(server_id{});
  if (!to)
    return;
  next_step_aside_ = time + pause;
  setup_.say.warning(
    std::string{disk_is_full_ ? "the disk is full" : "the disk is stuck"}
    + ": transferring leadership to member " + to_string(*to));
}

void leader_state::give_way_to_priority() {
  if (stops_)
    return;
  auto to = core::preferred_successor(leader_, setup_.handoff->backoff,
                                      setup_.transfer, now(), cfg());
  if (to && begin_transfer(to))
    setup_.say.info("member " + to_string(to)
                    + " has a higher priority: transferring leadership to it");
}

/// This member has lost its vote. If no voter can take over, the other members
/// elect a leader by themselves.
void leader_state::step_down() {
  auto to = begin_transfer(server_id{});
  if (!to)
    return resign();
  setup_.say.info("this member is not a voter any more: transferring "
                  "leadership to member "
                  + to_string(*to));
}

// -- sleep --------------------------------------------------------------------

/// Called when heartbeats are due.
/// @returns Whether none are needed any more.
bool leader_state::falls_asleep() {
  auto belongs = [this](server_id id) { return is_member(id); };
  if (std::exchange(was_busy_, false) || !setup_.may_sleep || stops_
      || disk_is_full_ || std::ranges::any_of(setup_.older, belongs)
      || !core::is_idle(leader_, setup_.connected, cfg())) {
    core::end_sleep(leader_);
    return false;
  }
  if (!leader_.drowsy_since)
    leader_.drowsy_since = leader_.round + 1;
  is_asleep_ = core::followers_sleep(leader_, setup_.connected);
  return is_asleep_;
}

/// Wakes the followers at once: the tenure may end before the next heartbeats, and
/// then pulses would go on speaking for it.
void leader_state::stay_awake() {
  was_busy_ = true;
  if (!leader_.drowsy_since)
    return;
  if (std::exchange(is_asleep_, false)) {
    core::hear_sleepers(leader_, now());
    wake_at(self_, now() + cfg().heartbeat_interval,
            role_wake{role_timer::heartbeat});
  }
  core::end_sleep(leader_);
  heartbeat_round();
}

void leader_state::on(const pulse_changed& msg) {
  if (msg.id == leader_.state.me.id)
    setup_.may_sleep = true;
  auto* peer = core::find_peer(leader_, msg.id);
  if (peer != nullptr && std::exchange(peer->sleeps, false))
    peer->progress.heard(msg.last);
}

} // namespace caf::raft
