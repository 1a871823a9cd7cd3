#include "caf/raft/server/server_actor.hpp"

// How a server begins and ends the shutdown of its member (member_shutdown.hpp), and
// how it hears that others stop.

namespace caf::raft {

void server_state::on(const stop_group& msg) {
  auto limit = raft::deadline_of(now_, msg.time_left, timespan{});
  begin_shutdown(limit);
  shutdown_->add_listener(msg.reply_to, limit);
  if (shutdown_->listeners().size() == 1 && reachable_leader() == env_.me.id)
    shutdown_->transfer_leadership();
}

void server_state::begin_shutdown(time_point limit) {
  if (!shutdown_)
    shutdown_.emplace(env_, roles_, others_, limit);
}

/// That member has acknowledged our notice, or has disconnected.
void server_state::stop_without(server_id id) {
  if (shutdown_)
    shutdown_->stop_waiting_for(id);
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
  snapshots_.close();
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
  auto listeners = shutdown_->listeners();
  shutdown_.reset();
  if (listeners.empty())
    return end_as_removed();
  if (env_.catalog)
    report_end();
  post(self_, applier_, stop{});
  post(self_, env_.node, remove_group{env_.group});
  for (auto& x : listeners)
    post(self_, x, stopped{});
  self_->quit();
}

} // namespace caf::raft
