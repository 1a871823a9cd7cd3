#include "caf/raft/node/node_peers.hpp"

#include "caf/raft/net/peer_actor.hpp"
#include "caf/raft/wire/codec.hpp"

#include <algorithm>
#include <utility>

namespace caf::raft {

node_peers::node_peers(scheduled_actor* self, setup env)
  : self_(self),
    env_(std::move(env)),
    rng_(env_.seed) {
  // nop
}

// -- members ------------------------------------------------------------------

namespace {

/// The most addresses that are kept of a node that reports yet another one.
constexpr size_t max_addresses = 4;

bool contains_all(const std::vector<std::string>& known,
                  const std::vector<std::string>& wanted) {
  return std::all_of(wanted.begin(), wanted.end(), [&](auto& x) {
    return std::find(known.begin(), known.end(), x) != known.end();
  });
}

} // namespace

bool node_peers::keep(const address_book& members,
                      const std::set<server_id>& inbound, const hello& me) {
  auto changed = false;
  for (auto i = peers_.begin(); i != peers_.end();) {
    auto wanted = members.find(i->first);
    // Keep connected peers and those being dialled back. Otherwise two nodes
    // that no configuration lists would keep closing each other's connections.
    auto fits = i->second.remote
                || (wanted != members.end()
                      ? contains_all(i->second.addresses,
                                     with_last_seen(i->first, wanted->second))
                      : inbound.count(i->first) > 0 || i->second.dialled_back);
    if (fits) {
      ++i;
      continue;
    }
    post(self_, i->second.handle, stop{});
    i = peers_.erase(i);
    changed = true;
  }
  for (auto& [id, addresses] : members) {
    if (has(id) || id == me.id || addresses.empty())
      continue;
    add(id, with_last_seen(id, addresses), me);
    changed = true;
  }
  std::erase_if(last_seen_at_, [this](auto& x) { return !has(x.first); });
  return changed;
}

bool node_peers::meet(const hello& sender, const hello& me) {
  std::vector<std::string> addresses{sender.address};
  if (auto i = peers_.find(sender.id); i != peers_.end()) {
    if (!is_elsewhere(i->second, sender, me)) {
      post(self_, i->second.handle, peer_seen{});
      i->second.dialled_back = true;
      return false;
    }
    for (auto& x : i->second.addresses)
      if (x != sender.address && addresses.size() < max_addresses)
        addresses.push_back(x);
    post(self_, i->second.handle, stop{});
    peers_.erase(i);
  }
  add(sender.id, addresses, me);
  peers_.at(sender.id).dialled_back = true;
  if (sender.cluster)
    last_seen_at_[sender.id] = sender.address;
  return true;
}

/// Whether our peer looks for the node at the wrong address: it does not know
/// the reported one, or is connected to the node's previous address or to a
/// node without a cluster that has the same id.
bool node_peers::is_elsewhere(const peer& known, const hello& sender,
                              const hello& me) {
  if (sender.address == me.address)
    return false;
  auto moved = false;
  if (sender.cluster) {
    auto [i, is_first] = last_seen_at_.try_emplace(sender.id, sender.address);
    moved = std::exchange(i->second, sender.address) != sender.address;
  }
  if (!known.remote)
    return !contains_all(known.addresses, {sender.address});
  return moved
         || (sender.cluster && !known.cluster
             && known.remote->incarnation != sender.incarnation);
}

std::vector<std::string>
node_peers::with_last_seen(server_id id,
                           const std::vector<std::string>& addresses) const {
  auto i = last_seen_at_.find(id);
  if (i == last_seen_at_.end() || contains_all(addresses, {i->second}))
    return addresses;
  auto result = addresses;
  result.insert(result.begin(), i->second);
  return result;
}

void node_peers::say(const hello& me) {
  for (auto& [id, x] : peers_)
    post(self_, x.handle, new_hello{me});
}

void node_peers::announce(const machine_types& types) {
  types_.push_back({.frame = wire::encode(types), .has_types = true});
  for (auto& [id, x] : peers_)
    post(self_, x.handle, types_.back());
}

void node_peers::stop_all() {
  for (auto& [id, x] : peers_)
    post(self_, x.handle, stop{});
  peers_.clear();
}

peer_table node_peers::table() const {
  peer_table result;
  for (auto& [id, x] : peers_)
    result.emplace(id, x.handle);
  return result;
}

std::string node_peers::address_of(server_id id) const {
  auto i = peers_.find(id);
  return i != peers_.end() ? i->second.addresses.front() : "an unknown address";
}

void node_peers::add(server_id id, const std::vector<std::string>& addresses,
                     const hello& me) {
  auto handle = spawn_at<peer_state>(
    self_->system(), env_.place,
    peer_state::setup{id,
                      addresses.front(),
                      me,
                      actor_cast<node_actor>(self_),
                      env_.net,
                      rng_(),
                      {addresses.begin() + 1, addresses.end()}});
  for (auto& types : types_)
    post(self_, handle, types);
  auto& x = peers_[id];
  x.handle = handle;
  x.addresses = addresses;
}

// -- links --------------------------------------------------------------------

bool node_peers::on(const peer_link_changed& msg) {
  auto i = peers_.find(msg.id);
  if (i == peers_.end() || i->second.handle != msg.peer)
    return false;
  if (msg.carries != lane::messages)
    return true;
  i->second.cluster = msg.cluster;
  // Try the address that worked first next time.
  auto& known = i->second.addresses;
  if (auto at = std::find(known.begin(), known.end(), msg.address);
      msg.connected && at != known.end())
    std::rotate(known.begin(), at, at + 1);
  i->second.problem = msg.connected ? std::string{} : msg.reason;
  i->second.tls_problem = msg.tls_problem;
  if (msg.connected) {
    i->second.remote = msg.remote;
    i->second.max_body_size = msg.max_body_size;
  } else {
    i->second.remote = std::nullopt;
  }
  i->second.dialled_back = false;
  return true;
}

std::optional<member_identity> node_peers::remote(server_id id) const {
  auto i = peers_.find(id);
  return i != peers_.end() ? i->second.remote : std::nullopt;
}

void node_peers::has_formed(server_id id, cluster_id cluster) {
  if (auto i = peers_.find(id); i != peers_.end())
    i->second.cluster = cluster;
}

bool node_peers::is_unformed(server_id id) const {
  auto i = peers_.find(id);
  return i != peers_.end() && i->second.remote && !i->second.cluster;
}

std::set<server_id> node_peers::connected() const {
  std::set<server_id> result;
  for (auto& [id, x] : peers_)
    if (x.remote)
      result.insert(id);
  return result;
}

std::vector<connection_status> node_peers::describe() const {
  std::vector<connection_status> result;
  for (auto& [id, x] : peers_)
    result.push_back({id, x.addresses.front(), x.remote.has_value(), x.problem,
                      x.tls_problem});
  return result;
}

size_t node_peers::accepts(server_id id) const {
  auto i = peers_.find(id);
  return i != peers_.end() ? i->second.max_body_size : accepted_body_size;
}

bool node_peers::send(const member_identity& to, const node_message& msg) {
  if (remote(to.id) != to)
    return false;
  post(self_, peers_.at(to.id).handle, send_frame{wire::encode(msg)});
  return true;
}

} // namespace caf::raft
