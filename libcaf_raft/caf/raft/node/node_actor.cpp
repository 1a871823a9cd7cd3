#include "caf/raft/node/node_actor.hpp"

#include "caf/raft/core/membership.hpp"
#include "caf/raft/wire/codec.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace caf::raft {

namespace {

/// The most other nodes that are known at a time: far more than a cluster has
/// members, and few enough to limit the cost of unknown nodes.
constexpr size_t max_peers = 128;

} // namespace

node_state::node_state(scheduled_actor* self, node_setup env)
  : self_(self),
    env_(std::move(env)),
    rng_(env_.seed),
    peers_(self, {env_.net, rng_(), env_.place}),
    inbound_(self) {
  if (!is_formed() && env_.id && env_.id.value <= env_.initial_members.size())
    bootstrap_.emplace(self_id(), env_.initial_members, env_.join);
  if (bootstrap_ && bootstrap_->is_bootstrap_member())
    guard_.emplace(env_.is_listening ? std::optional{now(self_)} : std::nullopt,
                   env_.bootstrap_wait);
}

node_actor::behavior_type node_state::make_behavior() {
  rebuild_routes();
  keep_peers();
  next_introduction_ = now(self_) + introduction_interval;
  bootstrap_if_complete();
  check_again_later();
  return {
    [this](const hello_received& msg) { on(msg); },
    [this](const node_message_received& msg) { on(msg); },
    [this](const incoming_closed& msg) { on(msg); },
    [this](const peer_link_changed& msg) { on(msg); },
    [this](const raft::add_group& msg) { on(msg); },
    [this](const remove_group& msg) { on(msg); },
    [this](const configuration_known& msg) { on(msg); },
    [this](const report_connections& msg) { on(msg); },
    [this](const cluster_bootstrapped& msg) { on(msg); },
    [this](listening msg) { on(msg); },
    [this](wake msg) { on(msg); },
    [this](stop msg) { on(msg); },
  };
}

// -- connections --------------------------------------------------------------

void node_state::on(const hello_received& msg) {
  auto& sender = msg.content;
  if (auto error = check(sender))
    return refuse(msg, *error);
  auto ours = is_formed() && sender.cluster == env_.cluster;
  auto routes = ours ? routes_ : nullptr;
  if (sender.carries != lane::messages)
    return inbound_.admit(sender, msg.connection, answer(), routes);
  auto sought_at = peers_.has(sender.id) ? peers_.address_of(sender.id)
                                         : sender.address;
  if (peers_.meet(sender, me()))
    tell_peers();
  inbound_.admit(sender, msg.connection, answer(), routes);
  env_.log_to.debug(
    fmt::format("member {} connected from {}", sender.id.value, msg.origin));
  if (sender.cluster)
    peers_.has_formed(sender.id, sender.cluster);
  if (ours)
    tell_servers(
      member_seen{{sender.id, sender.incarnation}, sender.address, false});
  if (guard_ && sender.cluster) {
    guard_->on_member(sender);
    say_for_whom_we_wait();
  }
  if (sought_at != sender.address)
    say(log_level::warning, "address of " + to_string(sender.id),
        fmt::format("member {} reports the address {}, but was expected at {}",
                    sender.id.value, sender.address, sought_at));
}

void node_state::refuse(const hello_received& msg, const refusal& error) {
  auto level = error.reason == refusal_reason::busy ? log_level::warning
                                                    : log_level::error;
  say(level, "refused " + to_string(msg.content.id),
      fmt::format("refused a connection from {}: {}", msg.origin, error.text));
  if (guard_ && error.reason == refusal_reason::version)
    guard_->on_misunderstood(now(self_));
  post(self_, msg.connection, not_admitted{error});
}

void node_state::on(const incoming_closed& msg) {
  auto known = static_cast<bool>(msg.from.id);
  // `refuse` has logged other reasons.
  auto malformed = msg.refused
                   && (msg.refused->reason == refusal_reason::malformed
                       || !known);
  auto sender = known ? describe(msg.from.id) : std::string{"an unknown node"};
  if (malformed)
    say(log_level::warning, known ? "from " + to_string(msg.from.id) : sender,
        fmt::format("the connection from {} ({}) was {}", sender, msg.origin,
                    msg.reason));
  else
    env_.log_to.debug(fmt::format("the connection from {} ({}) ended: {}",
                                  sender, msg.origin, msg.reason));
  if (guard_ && !known && msg.may_be_member)
    guard_->on_misunderstood(now(self_));
  // It was never admitted, or was replaced by another one.
  if (!inbound_.remove(msg.connection))
    return;
  if (!inbound_.has(msg.from.id))
    tell_servers(member_seen{msg.from, {}, false});
  if (bootstrap_) {
    bootstrap_->on_gone(msg.from.id);
    if (guard_ && !inbound_.has(msg.from.id))
      guard_->on_gone(msg.from.id, now(self_));
    say_for_whom_we_wait();
    check_again_later();
  }
  keep_peers();
}

void node_state::on(const peer_link_changed& msg) {
  auto was_connected = peers_.remote(msg.id).has_value();
  if (!peers_.on(msg))
    return;
  auto matter = "to " + to_string(msg.id);
  auto peer = describe(msg.id);
  // A failure at a further address of the member is less serious: another node
  // may use that address.
  auto elsewhere = !msg.address.empty()
                   && msg.address != peers_.address_of(msg.id);
  if (elsewhere) {
    matter += " at " + msg.address;
    peer = fmt::format("member {} at {}", msg.id.value, msg.address);
  }
  if (msg.carries != lane::messages) {
    auto carried = msg.carries == lane::bulk ? "snapshots" : "urgent messages";
    return say(log_level::info, fmt::format("{} {}", carried, matter),
               fmt::format("lost the connection for {} to {}: {}", carried,
                           peer, msg.reason));
  }
  if (msg.connected && !msg.tls_problem.empty())
    say(log_level::warning, matter,
        fmt::format("connected to {}, but TLS does not protect the connection: "
                    "{}",
                    peer, msg.tls_problem));
  else if (msg.connected)
    say(log_level::info, matter, "connected to " + peer);
  else if (msg.refused)
    say(elsewhere ? log_level::info : log_level::error, matter,
        fmt::format("{} {}", peer, msg.reason));
  else if (was_connected)
    say(log_level::info, matter,
        fmt::format("lost the connection to {}: {}", peer, msg.reason));
  else
    say(log_level::info, matter,
        fmt::format("cannot reach {}: {}", peer, msg.reason));
  tell_links();
  if (!msg.connected)
    return keep_peers();
  if (bootstrap_) {
    introduce_ourselves(msg.remote);
  } else if (!msg.cluster) {
    // Its introduction may have arrived before we could reach it.
    report_unformed(msg.id);
    send_initial_configuration(msg.remote);
  }
}

std::optional<refusal> node_state::check(const hello& msg) const {
  if (auto error = core::check_hello(me(), core::judge_of_incarnations(known_),
                                     msg))
    return error;
  if (!peers_.has(msg.id) && peers_.size() >= max_peers)
    return refusal{refusal_reason::busy,
                   fmt::format("{} knows {} other nodes, which is its limit",
                               describe(env_.id), peers_.size())};
  return std::nullopt;
}

// -- groups -------------------------------------------------------------------

void node_state::on(const raft::add_group& msg) {
  auto& x = groups_[msg.group];
  x.server = msg.server;
  known_.erase(msg.group);
  rebuild_routes();
  // Before the server knows a peer, and can send anything.
  if (!msg.types.empty())
    peers_.announce({msg.group, msg.types});
  post(self_, msg.server, new_peers{peers_.table()});
  if (is_formed())
    post(self_, msg.server, formed{env_.cluster, env_.initial});
  else
    post(self_, msg.server, not_formed{waiting_for()});
  for (auto id : connected_)
    post(self_, msg.server, peer_changed{id, true, peers_.accepts(id)});
  for (auto& x : inbound_.hellos())
    if (is_formed() && x.cluster == env_.cluster)
      post(self_, msg.server,
           member_seen{{x.id, x.incarnation}, x.address, false});
}

void node_state::on(const remove_group& msg) {
  known_.erase(msg.group);
  if (groups_.erase(msg.group) > 0)
    rebuild_routes();
}

void node_state::on(const configuration_known& msg) {
  if (groups_.count(msg.group) == 0 || !msg.newest.value)
    return;
  known_[msg.group] = {msg.newest, msg.committed};
  keep_peers();
  peers_.say(me());
}

void node_state::on(const report_connections& msg) {
  post(self_, msg.reply_to,
       connections_reported{msg.question, peers_.describe()});
}

void node_state::on(stop) {
  peers_.stop_all();
  inbound_.stop_all();
  self_->quit();
}

void node_state::rebuild_routes() {
  auto routes = std::make_shared<route_table>();
  for (auto& [id, x] : groups_)
    routes->servers.emplace(id, x.server);
  routes_ = std::move(routes);
  if (is_formed())
    inbound_.set_routes(env_.cluster, routes_);
}

/// Keeps peers for the members of every group's newest configuration and of its
/// committed one, since members that the newest one removes must still learn of
/// that. Until a group knows a configuration that names us, also for the
/// initial members of the settings: they may be the only ones left.
///
/// Each member is tried at every address known for it. If all members got new
/// addresses at once, only the settings have them. The handshake tells whether
/// the right node answers.
void node_state::keep_peers() {
  address_book wanted;
  auto add = [&](server_id id, const std::string& address) {
    auto& known = wanted[id];
    // A removed member may have had our address.
    if (address != env_.address
        && std::find(known.begin(), known.end(), address) == known.end())
      known.push_back(address);
  };
  auto add_members = [&](const configuration_ptr& conf) {
    if (conf)
      for (auto& x : conf->members)
        add(x.id, x.address);
  };
  if (std::none_of(known_.begin(), known_.end(),
                   [](auto& x) { return x.second.newest.index > index_t{}; }))
    add_members(taken_in_by_);
  for (auto& [id, x] : known_) {
    add_members(x.newest.value);
    add_members(x.committed.value);
  }
  if (known_.empty())
    add_members(env_.initial);
  auto known = is_known();
  for (size_t i = 0; i < env_.initial_members.size(); ++i)
    if (!known || wanted.count(server_id{i + 1}) > 0)
      add(server_id{i + 1}, env_.initial_members[i]);
  wanted.erase(env_.id);
  if (peers_.keep(wanted, inbound_.ids(), me()))
    tell_peers();
}

void node_state::tell_peers() {
  tell_servers(new_peers{peers_.table()});
  tell_links();
}

void node_state::tell_links() {
  auto connected = peers_.connected();
  for (auto id : connected_)
    if (connected.count(id) == 0)
      tell_servers(peer_changed{id, false});
  for (auto id : connected)
    if (connected_.count(id) == 0)
      tell_servers(peer_changed{id, true, peers_.accepts(id)});
  connected_ = std::move(connected);
}

// -- identity -----------------------------------------------------------------

hello node_state::me() const {
  std::optional<index_t> stored;
  if (is_formed())
    stored = core::newest_stored(self_id(), *env_.initial, known_);
  return {wire::protocol_version, env_.cluster, env_.id, env_.incarnation,
          env_.address,           server_id{},  stored};
}

welcome node_state::answer() const {
  return {wire::protocol_version, env_.cluster, env_.id, env_.incarnation};
}

bool node_state::is_known() const {
  auto has_us = [this](const configuration_ptr& conf) {
    return conf != nullptr
           && (core::find_member(*conf, env_.id) != nullptr
               || core::is_removed(*conf, env_.id));
  };
  if (known_.empty())
    return has_us(env_.initial);
  return std::any_of(known_.begin(), known_.end(), [&](auto& x) {
    return has_us(x.second.newest.value) || has_us(x.second.committed.value);
  });
}

std::string node_state::describe(server_id id) const {
  auto address = id == env_.id ? env_.address : peers_.address_of(id);
  return fmt::format("member {} at {}", id.value, address);
}

void node_state::say(log_level level, const std::string& matter,
                     const std::string& line) {
  if (filter_.passes(matter, line, now(self_)))
    env_.log_to.say(level, line);
}

} // namespace caf::raft
