#include "caf/raft/cluster/balance.hpp"
#include "caf/raft/node/node_actor.hpp"
#include "caf/raft/wire/codec.hpp"

#include <chrono>
#include <utility>

// The pulses between nodes, which let groups sleep (core/sleep.hpp) and spread their
// leaderships (cluster/balance.hpp).

namespace caf::raft {

void node_state::announce_pulses() {
  if (!std::exchange(sends_pulses_, true))
    post_self(self_, pulse_due{});
  tell_servers(node_pulses{drain_.on});
}

void node_state::on(pulse_due) {
  auto time = now(self_);
  for (auto& x : pulses_.tick(time))
    tell_servers(told_pulses_[x.id] = x);
  for (auto& [id, peer] : peers_.table())
    post(self_, peer,
         send_frame{wire::encode(pulse{pulses_.hears(id), led_.size()}),
                    lane::urgent});
  // The node watches the date for all groups that wait for a timer.
  auto origin = std::chrono::system_clock::now() - time.time_since_epoch();
  if (abs(origin - std::exchange(clock_origin_, origin)) > pulses_.interval())
    announce_pulses();
  if (drain_.on || time >= next_balance_)
    give_away_leaderships(time);
  wake_at(self_, time + pulses_.interval(), pulse_due{});
}

void node_state::on_pulse(const node_message_received& msg) {
  if (!sends_pulses_ || msg.cluster != env_.cluster || !msg.connection)
    return;
  if (auto x = pulses_.on_pulse(msg.from.id, msg.connection,
                                std::get<pulse>(msg.body), now(self_)))
    tell_servers(told_pulses_[x->id] = *x);
}

// -- balance ------------------------------------------------------------------

void node_state::on(const leadership_known& msg) {
  if (msg.next)
    led_[msg.leader] = *msg.next;
  else
    led_.erase(msg.leader);
}

void node_state::on(const drain_node& msg) {
  if (std::exchange(drain_, msg).on != msg.on)
    announce_pulses();
}

void node_state::give_away_leaderships(time_point time) {
  constexpr size_t drained_at_once = 100;
  // By then these transfers have ended, and the pulses tell the new numbers.
  next_balance_
    = time + std::max<timespan>(pulses_.timeout(), std::chrono::seconds(1));
  auto limit = drain_.on ? drained_at_once : env_.balance_rate;
  for (auto& [leader, to] : balance::plan_transfers(led_, pulses_.loads(time),
                                                    drain_.on, limit, time)) {
    led_[leader].not_before = next_balance_;
    // A request without a sender gets no answer.
    post(self_, leader,
         request_transfer{member_identity{}, term_t{}, request_id{}, to});
  }
  if (led_.empty() && drain_.done)
    std::exchange(drain_.done, nullptr)();
}

} // namespace caf::raft
