#include "caf/raft/server/server_actor.hpp"

#include <algorithm>
#include <set>

// How a member of a group stops, and how it hears that others do. What is known
// of both is in `member_shutdown`.

namespace caf::raft {

void server_state::on(const stop_group& msg) {
  if (shutdown_.request(msg, now(self_))) {
    if (leads_here())
      transfer_before_stop();
    continue_stop();
  }
  arm();
}

void server_state::transfer_before_stop() {
  shutdown_.leads();
  roles_.tell(
    request_transfer{env_.me, roles_.term(), request_id{}, server_id{}});
}

/// Finishes the shutdown when no client waits here and the other members have
/// acknowledged the shutdown notice. A leader first transfers leadership, or
/// steps down if no other member can lead.
void server_state::continue_stop() {
  if (!shutdown_.is_under_way())
    return;
  auto is_late = now(self_) >= *shutdown_.deadline();
  auto is_free = !roles_.is_ending() && clients_.requests().empty()
                 && membership_.empty()
                 && (roles_.leader().id() || !leadership_.awaits_successor());
  if (is_late || (is_free && !roles_.leads() && announce_shutdown()))
    return finish();
  if (!is_free || !roles_.leads() || !shutdown_.has_no_successor())
    return;
  if (others_.connected().empty())
    return finish();
  // Only a member that does not lead can send the notice. It must not be elected
  // again for requests that arrive meanwhile.
  roles_.end();
  shutdown_.end_by(now(self_) + env_.cfg.election_timeout);
  arm();
}

/// Sends the shutdown notice to all connected members, once.
/// @returns Whether all have acknowledged it.
bool server_state::announce_shutdown() {
  auto to = roles_.is_running() ? others_.connected() : std::set<server_id>{};
  if (shutdown_.announce(to, now(self_) + env_.cfg.election_timeout)) {
    for (auto id : to)
      others_.send(id, shutdown_notice{env_.me, newest_term_left()});
    arm();
  }
  return shutdown_.is_acknowledged();
}

/// Returns the newest term that this member certainly does not lead from now
/// on: a candidate may still be elected, and after a crash a term that is not
/// durable may begin again.
term_t server_state::newest_term_left() const {
  auto is_candidate = roles_.kind() == core::role_kind::candidate;
  return std::min(is_candidate ? roles_.term() - 1 : roles_.term(),
                  stored_term_);
}

void server_state::on_shutdown_notice(const shutdown_notice& msg) {
  shutdown_.left(msg.from.id, msg.term);
  clients_.requests().refused_up_to({msg.from.id, msg.term});
  membership_.refused_all(msg.from.id, msg.term);
  others_.send(msg.from.id, shutdown_notice_result{env_.me, roles_.term()});
  forward_soon();
}

void server_state::finish() {
  clients_.close();
  leadership_.close();
  checks_.refuse_all();
  snapshots_.close();
  membership_.close();
  subscriptions_.close();
  end_last_role();
  auto listeners = shutdown_.finish();
  if (listeners.empty())
    return end_as_removed();
  post(self_, applier_, stop{});
  post(self_, env_.node, remove_group{env_.group});
  for (auto& x : listeners)
    post(self_, x, stopped{});
  self_->quit();
}

/// The last events say that this member is a follower and knows no leader.
void server_state::end_last_role() {
  auto was_follower = roles_.kind() == core::role_kind::follower;
  auto had_leader = static_cast<bool>(roles_.leader().id());
  roles_.close();
  if (!was_follower)
    reports_.publish(event(group_event::kind_t::role));
  if (had_leader)
    reports_.publish(event(group_event::kind_t::leader));
}

} // namespace caf::raft
