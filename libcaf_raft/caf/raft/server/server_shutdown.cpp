#include "caf/raft/server/server_actor.hpp"

#include <utility>

// How a member of a group stops, and how it hears that others do.
//
// Forwarded requests and their answers use two connections. A member that loses
// one of them does not know what the other one would have delivered. So before a
// member stops, it sends a shutdown notice after its last answer, and waits until
// the notice is acknowledged.

namespace caf::raft {

/// All clients that ask for it are told at the end. The shortest of their time
/// limits applies to all.
void server_state::on(const stop_group& msg) {
  auto limit = raft::deadline_of(now_, msg.time_left, timespan{});
  if (!shutdown_)
    shutdown_ = shutdown{.limit = limit};
  auto is_first = shutdown_->listeners.empty();
  shutdown_->listeners.push_back(msg.reply_to);
  shutdown_->limit = is_first ? limit : std::min(shutdown_->limit, limit);
  if (is_first && reachable_leader() == env_.me.id)
    transfer_before_stop();
}

/// A shutdown notice that this leader has sent as a follower is void: it accepts
/// the waiting requests and commits them first.
void server_state::transfer_before_stop() {
  shutdown_->unacknowledged.reset();
  shutdown_->notice_limit = time_point::max();
  roles_.tell(
    request_transfer{env_.me, roles_.term(), request_id{}, server_id{}});
}

/// Finishes the shutdown when no client waits here and the other members have
/// acknowledged the shutdown notice. A leader first transfers leadership, or
/// steps down if no other member can lead.
void server_state::continue_stop() {
  auto is_free = !roles_.is_ending() && !open_.delays_stop();
  if (now_ >= shutdown_->deadline()
      || (is_free && !roles_.leads() && announce_shutdown()))
    return finish();
  if (!is_free || !roles_.leads() || !shutdown_->has_no_successor)
    return;
  if (others_.connected().empty())
    return finish();
  // Only a member that does not lead can send the notice. It must not be elected
  // again for requests that arrive meanwhile.
  roles_.end();
  shutdown_->end_by(now_ + env_.cfg.election_timeout);
}

/// Sends the shutdown notice to all connected members, once.
/// @returns True if all have acknowledged it.
bool server_state::announce_shutdown() {
  auto& waits_for = shutdown_->unacknowledged;
  if (!waits_for) {
    waits_for = roles_.is_running() ? others_.connected()
                                    : std::set<server_id>{};
    for (auto id : *waits_for)
      others_.send(id, shutdown_notice{env_.me, newest_term_left()});
    // A suspended member does not answer.
    shutdown_->end_by(now_ + env_.cfg.election_timeout);
  }
  return waits_for->empty();
}

/// Returns the newest term that this member certainly does not lead from now
/// on: a candidate may still be elected, and after a crash a term that is not
/// durable may begin again.
term_t server_state::newest_term_left() const {
  auto is_candidate = roles_.kind() == core::role_kind::candidate;
  return std::min(is_candidate ? roles_.term() - 1 : roles_.term(),
                  stored_term_);
}

/// That member has acknowledged our notice, or has disconnected.
void server_state::stop_without(server_id id) {
  if (shutdown_ && shutdown_->unacknowledged)
    shutdown_->unacknowledged->erase(id);
}

void server_state::on_shutdown_notice(const shutdown_notice& msg) {
  others_.left(msg.from.id, msg.term);
  open_.refused_up_to({msg.from.id, msg.term});
  others_.send(msg.from.id, shutdown_notice_result{env_.me, roles_.term()});
}

void server_state::finish() {
  open_.close();
  clients_.answer(open_.take_ended(), committed_);
  forwarded_.refuse_all();
  answer_snapshot_requests(
    {.id = {}, .code = errc::rejected, .text = "this member is stopping"});
  subscriptions_.close();
  // The last events say that this member is a follower and knows no leader.
  auto was_follower = roles_.kind() == core::role_kind::follower;
  auto had_leader = static_cast<bool>(roles_.leader().id());
  roles_.close();
  open_.leader_is({});
  if (!was_follower)
    subscribers_.publish(event(group_event::kind_t::role));
  if (had_leader)
    subscribers_.publish(event(group_event::kind_t::leader));
  auto listeners = std::move(shutdown_->listeners);
  shutdown_.reset();
  if (listeners.empty())
    return end_as_removed();
  post(self_, applier_, stop{});
  post(self_, env_.node, remove_group{env_.group});
  for (auto& x : listeners)
    post(self_, x, stopped{});
  self_->quit();
}

} // namespace caf::raft
