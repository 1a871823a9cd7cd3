#include "caf/raft/server/leader_actor.hpp"

#include "caf/raft/catalog.hpp"

#include <algorithm>
#include <string>

// When a leader hands over to another member (§3.10), and what it learns from its node.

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
  if (msg.to == own.me.id) {
    result.to = msg.to;
    return reply_if_still_leading(msg.from.id, std::move(result));
  }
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
  next_succession_ = now() + 5 * cfg().election_timeout;
  if (stops_)
    transfer_before_stop();
}

void leader_state::on(const disk_space& msg) {
  role::on(msg);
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
  // Nobody would do better, and each new term begins the time of leases again.
  if (!is_stuck && !core::has_successor_with_room(leader_, time, cfg()))
    return;
  // The successor may be nearly full, too. Each leader must stay long enough
  // to free space.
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
  setup_.say.info("this member has no vote: transferring leadership to member "
                  + to_string(*to));
}

// -- the node -----------------------------------------------------------------

void leader_state::tell_node() {
  auto next = core::succession_of(leader_, setup_.connected, setup_.transfer,
                                  drains_, now(), cfg());
  // The catalog's leader judges the nodes by its own links, and another one may have worse.
  if (env_.group == in_catalog::own_group && !drains_)
    next.voters.clear();
  next.not_before = std::max(next.not_before, next_succession_);
  if (std::exchange(succession_, next) != next)
    post(self_, env_.node,
         leadership_known{actor_cast<role_actor>(self_), next});
}

void leader_state::on(node_heartbeats msg) {
  leader_.has_node_heartbeats = true;
  drains_ = msg.drains;
}

/// A follower whose node has fallen silent gets no heartbeats. Otherwise one dead
/// node would wake all groups of the others.
void leader_state::on(const node_heartbeat_changed& msg) {
  if (auto* peer = core::find_peer(leader_, msg.id)) {
    auto is_silent = peer->sleeps && msg.connection == 0;
    core::end_sleep(*peer, msg.last);
    peer->is_silent = is_silent;
  }
}

} // namespace caf::raft
