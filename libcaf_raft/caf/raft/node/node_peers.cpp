#include "caf/raft/node/node_peers.hpp"

#include "caf/raft/net/peer_actor.hpp"
#include "caf/raft/wire/codec.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace caf::raft {

// -- members ------------------------------------------------------------------

namespace {

/// The most addresses that are kept of a node that reports yet another one.
constexpr size_t max_addresses = 4;

bool lists(const address_list& xs, const std::string& address) {
  return std::ranges::find(xs, address) != xs.end();
}

} // namespace

bool node_peers::keep(const address_book& members,
                      const std::set<server_id>& inbound, const hello& me) {
  // Keep connected peers and those being dialled back. Otherwise two nodes that
  // no configuration lists would keep closing each other's connections.
  auto fits = [&](server_id id, const peer& known) {
    if (known.link.connected)
      return true;
    if (!members.contains(id))
      return inbound.contains(id) || known.dialled_back;
    auto is_tried = [&](auto& x) { return lists(known.addresses, x); };
    return std::ranges::all_of(with_last_seen(id, members.at(id)), is_tried);
  };
  auto stopped = std::erase_if(peers_, [&](auto& x) {
    auto stops = !fits(x.first, x.second);
    if (stops)
      post(self_, x.second.handle, stop{});
    return stops;
  });
  auto changed = stopped > 0;
  for (auto& [id, addresses] : members) {
    if (id == me.id || addresses.empty())
      continue;
    auto present = with_last_seen(id, addresses);
    if (!has(id)) {
      add(id, present, me);
      changed = true;
    }
    peers_.at(id).present = std::move(present);
  }
  std::erase_if(announced_, [this](auto& x) { return !has(x.first); });
  std::erase_if(traffic_, [this](auto& x) { return !has(x.first); });
  return changed;
}

bool node_peers::meet(const hello& sender, const hello& me) {
  auto i = peers_.find(sender.id);
  if (i == peers_.end() || is_elsewhere(i->second, sender, me)) {
    dial_back(sender, me);
    return true;
  }
  post(self_, i->second.handle, peer_seen{});
  i->second.dialled_back = true;
  if (sender.cluster)
    i->second.link.cluster = sender.cluster;
  return false;
}

void node_peers::dial_back(const hello& sender, const hello& me) {
  address_list addresses{sender.address};
  if (auto i = peers_.find(sender.id); i != peers_.end()) {
    for (auto& x : i->second.addresses)
      if (x != sender.address && addresses.size() < max_addresses)
        addresses.push_back(x);
    post(self_, i->second.handle, stop{});
  }
  add(sender.id, addresses, me);
  peers_.at(sender.id).dialled_back = true;
  if (sender.cluster) {
    auto& x = announced_[sender.id];
    x.address = sender.address;
    x.trial = announcement::trial_t::begun;
  }
}

/// Whether our peer looks for the node at the wrong address: it does not know
/// the reported one, or is connected to the node's previous address or to a
/// node without a cluster that has the same id. An address whose trial is due
/// counts, too, unless it is dialled first anyway.
bool node_peers::is_elsewhere(const peer& known, const hello& sender,
                              const hello& me) {
  if (sender.address == me.address)
    return false;
  auto moved = false;
  if (sender.cluster) {
    auto& x = announced_.try_emplace(sender.id, announcement{sender.address})
                .first->second;
    moved = x.address != sender.address;
    if (moved)
      x = {sender.address, announcement::trial_t::due};
    if (x.trial == announcement::trial_t::due) {
      x.trial = announcement::trial_t::begun;
      if (known.addresses.front() != x.address)
        return true;
    }
  }
  if (!known.link.connected)
    return !lists(known.addresses, sender.address);
  return moved
         || (sender.cluster && !known.link.cluster
             && known.link.remote.incarnation != sender.incarnation);
}

address_list node_peers::with_last_seen(server_id id,
                                        address_list addresses) const {
  auto i = announced_.find(id);
  if (i != announced_.end() && !lists(addresses, i->second.address))
    addresses.insert(addresses.begin(), i->second.address);
  return addresses;
}

void node_peers::set_hello(const hello& me) {
  for (auto& [id, x] : peers_)
    post(self_, x.handle, new_hello{me});
}

void node_peers::announce(const machine_types& types) {
  types_.push_back({.frame = wire::encode(types),
                    .by = lane::urgent,
                    .has_types = true,
                    .group = types.group});
  for (auto& [id, x] : peers_)
    post(self_, x.handle, types_.back());
}

void node_peers::forget_types(group_id group) {
  std::erase_if(types_, [&](auto& x) { return x.group == group; });
  for (auto& [id, x] : peers_)
    post(self_, x.handle, drop_group{group, {}});
}

void node_peers::withdraw_types(group_id group) {
  send_frame none{wire::encode(machine_types{group, {}}), lane::urgent};
  for (auto& [id, x] : peers_)
    post(self_, x.handle, none);
}

peer_table node_peers::table() const {
  peer_table result;
  for (auto& [id, x] : peers_)
    result.emplace(id, x.handle);
  return result;
}

const std::string& node_peers::peer::shown_address() const {
  auto& first = addresses.front();
  return link.connected || present.empty() || lists(present, first)
           ? first
           : present.front();
}

std::string node_peers::address_of(server_id id) const {
  auto i = peers_.find(id);
  return i != peers_.end() ? i->second.shown_address() : "an unknown address";
}

void node_peers::add(server_id id, const address_list& addresses,
                     const hello& me) {
  traffic_.try_emplace(id, std::make_shared<peer_traffic>());
  auto handle = spawn_at<peer_state>(
    self_->system(), place_,
    peer_state::setup{id,
                      addresses.front(),
                      me,
                      actor_cast<node_actor>(self_),
                      net_,
                      rng_(),
                      {addresses.begin() + 1, addresses.end()},
                      traffic_of(id)});
  for (auto& types : types_)
    post(self_, handle, types);
  peers_[id] = {handle, addresses};
}

// -- links --------------------------------------------------------------------

void node_peers::announcement::follow(const peer_link_changed& msg,
                                      bool was_connected) {
  if (trial == trial_t::none)
    return;
  if (msg.address != address) {
    // The member may come back with another network.
    if (was_connected)
      trial = trial_t::due;
  } else if (msg.connected) {
    *this = {address};
  } else {
    error = msg.reason;
  }
}

bool node_peers::on(const peer_link_changed& msg) {
  auto i = peers_.find(msg.id);
  if (i == peers_.end() || i->second.handle != msg.peer)
    return false;
  auto& x = i->second;
  if (auto at = announced_.find(msg.id); at != announced_.end())
    at->second.follow(msg, x.link.connected);
  x.link = msg;
  x.clock_offset = {};
  // Try the address that worked first next time.
  if (auto at = std::ranges::find(x.addresses, msg.address);
      msg.connected && at != x.addresses.end())
    std::rotate(x.addresses.begin(), at, at + 1);
  x.dialled_back = false;
  return true;
}

bool node_peers::on(const peer_clock_changed& msg) {
  auto i = peers_.find(msg.id);
  if (i == peers_.end() || i->second.handle != msg.peer)
    return false;
  return std::exchange(i->second.clock_offset, msg.offset) == timespan{};
}

std::string node_peers::address_problem(server_id id) const {
  auto i = announced_.find(id);
  if (!remote(id) || i == announced_.end() || i->second.error.empty())
    return {};
  return fmt::format("{} ({})", i->second.address, i->second.error);
}

std::optional<member_identity> node_peers::remote(server_id id) const {
  auto i = peers_.find(id);
  if (i == peers_.end() || !i->second.link.connected)
    return std::nullopt;
  return i->second.link.remote;
}

bool node_peers::is_unformed(server_id id) const {
  return remote(id) && !peers_.at(id).link.cluster;
}

std::set<server_id> node_peers::connected() const {
  std::set<server_id> result;
  for (auto& [id, x] : peers_)
    if (x.link.connected)
      result.insert(id);
  return result;
}

library_release node_peers::release_of(server_id id) const {
  auto i = peers_.find(id);
  return i == peers_.end() ? library_release{} : i->second.link.release;
}

std::vector<connection_status> node_peers::describe() const {
  std::vector<connection_status> result;
  result.reserve(peers_.size());
  for (auto& [id, x] : peers_)
    result.push_back({id, x.shown_address(), x.link.connected, x.link.reason,
                      x.link.tls_problem,
                      x.link.connected ? to_string(x.link.release) : "",
                      *traffic_of(id), address_problem(id), x.clock_offset});
  return result;
}

void node_peers::send(const member_identity& to, const node_message& msg) {
  if (remote(to.id) == to)
    post(self_, peers_.at(to.id).handle, send_frame{wire::encode(msg)});
}

} // namespace caf::raft
