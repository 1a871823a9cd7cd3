#include "caf/raft/testing/sim_network.hpp"

#include <algorithm>
#include <utility>

namespace caf::raft::testing {

std::optional<time_point> sim_network::next_event() const {
  if (arrivals_.empty())
    return std::nullopt;
  return arrivals_.begin()->first.first;
}

void sim_network::advance_to(time_point now) {
  now_ = std::max(now_, now);
  while (!arrivals_.empty() && arrivals_.begin()->first.first <= now_) {
    auto id = arrivals_.begin()->second;
    arrivals_.erase(arrivals_.begin());
    arrive(id);
  }
}

/// Schedules the arrival of the first packet. Each direction has only one
/// arrival scheduled at a time.
void sim_network::schedule(direction_id id) {
  auto& x = directions_[id];
  if (x.scheduled || x.packets.empty())
    return;
  x.scheduled = true;
  arrivals_.emplace(arrival{x.packets.front().due, ++last_arrival_}, id);
}

void sim_network::arrive(direction_id id) {
  auto* x = find(id);
  if (x == nullptr)
    return;
  x->scheduled = false;
  if (x->packets.empty())
    return;
  auto kind = x->packets.front().kind;
  if (kind != packet::kind_t::broken && is_cut(x->from.id, x->to))
    return;
  if (x->packets.front().due > now_)
    return schedule(id);
  if (kind == packet::kind_t::data) {
    take_data(id);
  } else {
    auto text = x->packets.front().text;
    x->packets.pop_front();
    if (kind == packet::kind_t::open)
      take_open(id, text);
    else
      take_end(id, text);
  }
  if (find(id) != nullptr)
    schedule(id);
}

/// Delivers everything that has arrived by now together.
void sim_network::take_data(direction_id id) {
  auto& x = directions_[id];
  auto content = std::make_shared<bytes>();
  std::vector<uint64_t> messages;
  while (!x.packets.empty() && x.packets.front().kind == packet::kind_t::data
         && x.packets.front().due <= now_) {
    auto& some = x.packets.front().content;
    if (content->empty())
      *content = std::move(some);
    else
      content->insert(content->end(), some.begin(), some.end());
    if (x.packets.front().message != 0)
      messages.push_back(x.packets.front().message);
    x.packets.pop_front();
  }
  x.bytes_underway -= content->size();
  carried_[{x.from.id, x.to}] += content->size();
  for (auto number : messages)
    if (x.gone)
      lose(number);
    else if (observer_ != nullptr)
      observer_->on_arrived(number);
  post_from_outside(x.owner, stream_bytes{std::move(content)});
}

void sim_network::take_open(direction_id id, const std::string& address) {
  auto i = listeners_.find(address);
  if (i != listeners_.end() && i->second.accept) {
    directions_[id].to = i->second.member;
    directions_[other(id)].from.id = i->second.member;
    set_owner(id, i->second.accept(id));
    return;
  }
  add_end(other(id), "connection refused");
  directions_[other(id)].closed = true;
  directions_[id].gone = true;
}

void sim_network::take_end(direction_id id, const std::string& reason) {
  auto& x = directions_[id];
  post_from_outside(x.owner, stream_ended{reason});
  x.owner = nullptr;
  x.closed = true;
  x.gone = true;
  lose_all(x);
  x.bytes_underway = 0;
  directions_[other(id)].closed = true;
  lose_queued(x);
  lose_queued(directions_[other(id)]);
  forget_if_over(id);
}

/// Ends a stream whose receiver notices it at once. A random part of what was
/// in transit is lost, and all of it if the direction is cut.
void sim_network::lose_packets(direction_id id, const std::string& reason) {
  auto& x = directions_[id];
  if (x.gone)
    return;
  drop_waiting(
    [&](const waiting_message& m) { return held_[m.number].towards == id; });
  x.closed = true;
  lose_queued(x);
  auto kept = is_cut(x.from.id, x.to) ? 0 : rng_() % (x.packets.size() + 1);
  while (x.packets.size() > kept) {
    x.bytes_underway -= x.packets.back().content.size();
    lose(x.packets.back().message);
    x.packets.pop_back();
  }
  packet last;
  last.kind = packet::kind_t::broken;
  last.text = reason;
  add(id, std::move(last));
}

void sim_network::lose(uint64_t message) {
  if (message != 0 && observer_ != nullptr)
    observer_->on_lost(message);
}

void sim_network::lose_all(direction& of) {
  for (auto& x : of.packets)
    lose(x.message);
  of.packets.clear();
}

/// Messages that are held do not wait in a lane, so they can still be delivered.
void sim_network::lose_queued(direction& of) {
  for (auto& xs : std::exchange(of.lanes, {}))
    for (auto& x : xs)
      if (!holding_)
        lose(x.message);
}

/// Forgets a connection once both directions have ended.
void sim_network::forget_if_over(direction_id id) {
  auto& back = directions_[other(id)];
  if (!back.gone)
    return;
  auto waits = [&](const waiting_message& x) {
    auto towards = held_[x.number].towards;
    return towards == id || towards == other(id);
  };
  drop_waiting(waits);
  lose_all(directions_[id]);
  lose_all(back);
  directions_.erase(id);
  directions_.erase(other(id));
}

} // namespace caf::raft::testing
