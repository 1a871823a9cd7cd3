#include "caf/raft/testing/sim_network.hpp"

#include <algorithm>
#include <utility>

namespace caf::raft::testing {

// -- cuts ---------------------------------------------------------------------

void sim_network::cut(server_id from, server_id to) {
  if (cuts_.emplace(from, to).second)
    tell({link_change::cut, from, to});
}

void sim_network::mend(server_id from, server_id to) {
  if (cuts_.erase({from, to}) == 0)
    return;
  tell({link_change::mended, from, to});
  for (auto id : between(from, to)) {
    auto& x = directions_[id];
    if (!x.packets.empty())
      delay(id, now_ + (holding_ ? timespan{} : latency(x)));
  }
}

void sim_network::mend_all() {
  while (!cuts_.empty()) {
    auto [from, to] = *cuts_.begin();
    mend(from, to);
  }
}

bool sim_network::is_cut(server_id from, server_id to) const {
  return cuts_.count({from, to}) > 0;
}

// -- slow links ---------------------------------------------------------------

void sim_network::slow_down(server_id from, server_id to, timespan by) {
  auto was_slow = slow_.erase({from, to}) > 0;
  if (by != timespan{})
    slow_[{from, to}] = by;
  if (was_slow || by != timespan{})
    tell({link_change::slowed, from, to, by});
}

void sim_network::limit_rate(server_id from, server_id to,
                             size_t bytes_per_second) {
  rates_.erase({from, to});
  if (bytes_per_second > 0)
    rates_[{from, to}] = bytes_per_second;
}

uint64_t sim_network::bytes_carried(server_id from, server_id to) const {
  auto i = carried_.find({from, to});
  return i == carried_.end() ? 0 : i->second;
}

timespan sim_network::time_to_deliver() const {
  timespan result{};
  for (auto& [unused, x] : directions_) {
    auto size = x.bytes_underway;
    for (auto& queued : x.lanes)
      for (auto& frame : queued)
        size += frame.bytes_left;
    if (auto rate = rate_of(x); rate > 0 && !is_cut(x.from.id, x.to))
      result = std::max(result, timespan{std::chrono::seconds(1)}
                                  * static_cast<int64_t>(size)
                                  / static_cast<int64_t>(rate));
  }
  return result;
}

/// @returns Zero if the rate is not limited, as when messages are held.
size_t sim_network::rate_of(const direction& of) const {
  if (holding_)
    return 0;
  auto i = rates_.find({of.from.id, of.to});
  return i == rates_.end() ? conditions_.bytes_per_second : i->second;
}

timespan sim_network::time_to_carry(const direction& on,
                                    const packet& p) const {
  auto rate = static_cast<int64_t>(rate_of(on));
  auto size = static_cast<int64_t>(p.content.size());
  return rate == 0 ? timespan::zero()
                   : size * timespan{std::chrono::seconds(1)} / rate;
}

// -- broken connections -------------------------------------------------------

void sim_network::break_connections(server_id x, server_id y) {
  tell({link_change::broken, x, y});
  auto found = between(x, y);
  auto back = between(y, x);
  found.insert(found.end(), back.begin(), back.end());
  std::sort(found.begin(), found.end());
  for (auto id : found)
    lose_packets(id, "the connection broke");
}

void sim_network::break_connections_from(server_id maker, server_id to) {
  tell({link_change::broken, maker, to});
  for (auto id : between(maker, to))
    if (is_makers(id))
      for (auto direction : {id, other(id)})
        lose_packets(direction, "the connection broke");
}

void sim_network::break_newest(server_id x, server_id y) {
  tell({link_change::broken, x, y});
  auto found = between(x, y);
  auto back = between(y, x);
  found.insert(found.end(), back.begin(), back.end());
  if (found.empty())
    return;
  auto newest = *std::max_element(found.begin(), found.end());
  for (auto id :
       {std::min(newest, other(newest)), std::max(newest, other(newest))})
    lose_packets(id, "the connection broke");
}

void sim_network::abandon_connections(server_id from, server_id to,
                                      timespan lag) {
  tell({link_change::abandoned, from, to});
  for (auto id : between(from, to)) {
    auto& x = directions_[id];
    if (x.closed || x.gone)
      continue;
    if (!x.packets.empty())
      delay(id, now_ + lag);
    x.closed = true;
    lose_queued(x);
    add_end(id, "connection reset by peer");
    lose_packets(other(id), "the connection timed out");
  }
}

void sim_network::lose_silently(server_id from, server_id to) {
  for (auto id : between(from, to)) {
    auto& x = directions_[id];
    x.gone = true;
    x.owner = nullptr;
    lose_all(x);
    x.bytes_underway = 0;
  }
}

// -- garbage ------------------------------------------------------------------

void sim_network::garble(server_id from, server_id to) {
  tell({link_change::garbled, from, to});
  for (auto id : between(from, to)) {
    auto& x = directions_[id];
    if (x.closed || x.gone)
      continue;
    if (x.bytes_underway > 0) {
      flip_bit(x);
      continue;
    }
    bytes garbage(1 + rng_() % 64);
    for (auto& byte : garbage)
      byte = static_cast<std::byte>(rng_());
    send_bytes(id, garbage);
  }
}

/// Flips a bit in transit. The message that contains it counts as lost.
void sim_network::flip_bit(direction& of) {
  std::vector<size_t> underway;
  for (size_t i = 0; i < of.packets.size(); ++i)
    if (!of.packets[i].content.empty())
      underway.push_back(i);
  auto i = underway[rng_() % underway.size()];
  auto& victim = of.packets[i].content;
  victim[rng_() % victim.size()] ^= static_cast<std::byte>(1 << rng_() % 8);
  while (i < of.packets.size() && of.packets[i].message == 0)
    ++i;
  if (i < of.packets.size())
    lose(std::exchange(of.packets[i].message, 0));
}

// -- helpers ------------------------------------------------------------------

std::vector<sim_network::direction_id>
sim_network::between(server_id from, server_id to) const {
  std::vector<direction_id> result;
  for (auto& [id, x] : directions_)
    if (x.from.id == from && x.to == to)
      result.push_back(id);
  return result;
}

void sim_network::tell(const link_changed& event) {
  if (observer_ != nullptr)
    observer_->on_link_changed(event);
}

/// Delays everything in transit until `due` at the earliest, and no faster than
/// the rate of the link allows.
void sim_network::delay(direction_id id, time_point due) {
  auto& x = directions_[id];
  for (auto& p : x.packets) {
    due += time_to_carry(x, p);
    due = p.due = std::max(p.due, due);
  }
  schedule(id);
}

} // namespace caf::raft::testing
