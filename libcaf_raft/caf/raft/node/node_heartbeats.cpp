#include "caf/raft/cluster/balance.hpp"
#include "caf/raft/node/node_actor.hpp"
#include "caf/raft/wire/codec.hpp"

#include <chrono>
#include <utility>

// The heartbeats between nodes, which let groups sleep (core/sleep.hpp) and spread their
// leaderships (cluster/balance.hpp).

namespace caf::raft {

void node_state::announce_node_heartbeats() {
  if (!std::exchange(sends_node_heartbeats_, true))
    post_self(self_, node_heartbeat_due{});
  tell_servers(node_heartbeats{drains_});
}

void node_state::on(node_heartbeat_due) {
  auto time = now(self_);
  for (auto& x : node_heartbeats_.tick(time))
    tell_servers(told_node_heartbeats_[x.id] = x);
  auto cannot_store = env_.condition->is_full
                      || env_.condition->waits(time)
                           > node_heartbeats_.timeout();
  auto load = cannot_store ? balance::takes_no_groups : led_.size();
  for (auto& [id, peer] : peers_.table())
    post(
      self_, peer,
      send_frame{wire::encode(node_heartbeat{node_heartbeats_.hears(id), load}),
                 lane::urgent});
  // The node watches the date for all groups that wait for a timer.
  auto origin = std::chrono::system_clock::now() - time.time_since_epoch();
  if (abs(origin - std::exchange(clock_origin_, origin))
      > node_heartbeats_.interval())
    announce_node_heartbeats();
  if (drains_ || time >= next_balance_)
    give_away_leaderships(time);
  wake_at(self_, time + node_heartbeats_.interval(), node_heartbeat_due{});
}

void node_state::on_node_heartbeat(const node_message_received& msg) {
  if (!sends_node_heartbeats_ || msg.cluster != env_.cluster || !msg.connection)
    return;
  if (auto x = node_heartbeats_.on_node_heartbeat(
        msg.from.id, msg.connection, std::get<node_heartbeat>(msg.body),
        now(self_)))
    tell_servers(told_node_heartbeats_[x->id] = *x);
}

// -- balance ------------------------------------------------------------------

void node_state::on(const leadership_known& msg) {
  if (msg.next)
    led_[msg.leader] = *msg.next;
  else
    led_.erase(msg.leader);
}

void node_state::on(const drain_node& msg) {
  if (!msg.on)
    when_drained_.clear();
  else if (msg.done)
    when_drained_.push_back(msg.done);
  if (std::exchange(drains_, msg.on) != msg.on)
    announce_node_heartbeats();
}

void node_state::give_away_leaderships(time_point time) {
  constexpr size_t drained_at_once = 100;
  // By then these transfers have ended, and the node heartbeats tell the new numbers.
  next_balance_ = time
                  + std::max<timespan>(node_heartbeats_.timeout(),
                                       std::chrono::seconds(1));
  auto limit = drains_ ? drained_at_once : env_.balance_rate;
  for (auto& [leader, to] : balance::plan_transfers(
         led_, node_heartbeats_.loads(time), drains_, limit, time)) {
    led_[leader].not_before = next_balance_;
    // A request without a sender gets no answer.
    post(self_, leader,
         request_transfer{member_identity{}, term_t{}, request_id{}, to});
  }
  if (led_.empty())
    for (auto& f : std::exchange(when_drained_, {}))
      f();
}

} // namespace caf::raft
