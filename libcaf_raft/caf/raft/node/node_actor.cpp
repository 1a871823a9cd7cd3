#include "caf/raft/node/node_actor.hpp"

#include "caf/raft/cluster/clock_offset.hpp"
#include "caf/raft/core/membership.hpp"
#include "caf/raft/wire/frame.hpp"

#include <fmt/format.h>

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
    peers_(self, env_.net, rng_(), env_.place),
    next_introduction_(now(self) + introduction_interval) {
  begin_bootstrap();
  keep_peers();
  bootstrap_when_due();
}

// -- connections --------------------------------------------------------------

void node_state::on(const hello_received& msg) {
  auto& sender = msg.content;
  auto judge = judge_of_incarnations(known_);
  if (auto error = check_hello(me(), judge, sender))
    return refuse(msg, *error);
  if (!peers_.has(sender.id) && peers_.size() >= max_peers)
    return refuse(msg,
                  {refusal_reason::busy,
                   fmt::format("{} knows {} other nodes, which is its limit",
                               describe(env_.id), peers_.size())});
  auto sought_at = peers_.has(sender.id) ? peers_.address_of(sender.id)
                                         : sender.address;
  if (peers_.meet(sender, me()))
    tell_peers();
  admit(msg);
  close_replaced();
  env_.say.debug(
    fmt::format("member {} connected from {}", sender.id.value, msg.origin));
  if (is_ours(sender))
    tell_servers(member_seen{.member = {sender.id, sender.incarnation},
                             .address = sender.address});
  hear_member(sender);
  if (sought_at != sender.address)
    say(log_level::warning, "address of " + to_string(sender.id),
        fmt::format("member {} reports the address {}, but was expected at {}",
                    sender.id.value, sender.address, sought_at));
}

/// The connection replaces an earlier one of the same incarnation.
void node_state::admit(const hello_received& msg) {
  auto& sender = msg.content;
  auto is_replaced = [&](const inbound& x) {
    return x.sender.id == sender.id
           && x.sender.incarnation == sender.incarnation;
  };
  for (auto& x : inbound_)
    if (is_replaced(x))
      post(self_, x.connection, stop{});
  // As if the earlier one had ended: another program may be running there by now.
  if (std::erase_if(inbound_, is_replaced) > 0)
    tell_servers(member_seen{.member = {sender.id, sender.incarnation}});
  // Twice, since answers may be lost with the earlier connection.
  tell_relay();
  inbound_.push_back({sender, msg.connection});
  tell_relay();
  auto routes = is_ours(sender) ? routes_ : nullptr;
  welcome answer{wire::protocol_version, env_.cluster, env_.id,
                 env_.incarnation};
  post(self_, msg.connection,
       admitted{routes, answer, ++last_inbound_number_,
                peers_.traffic_of(sender.id)});
}

/// Ends the connections from and to directories that were replaced. Otherwise one that
/// still runs could be taken for its own successor, or get the messages for it.
void node_state::close_replaced() {
  auto judge = judge_of_incarnations(known_);
  if (!judge.value)
    return;
  for (auto& x : inbound_) {
    if (!is_ours(x.sender))
      continue;
    if (!core::names(*judge.value, {x.sender.id, x.sender.incarnation})) {
      // Its next hello is refused, provided that it has stored that it was listed.
      if (check_hello(me(), judge, x.sender))
        post(self_, x.connection, stop{});
      continue;
    }
    // Its hello may be from before it knew that it is listed.
    x.sender.newest_configuration = std::max(
      x.sender.newest_configuration.value_or(index_t{}), judge.index);
    if (reaches_stranger(x.sender.id, judge)
        && !std::exchange(x.was_sought, true)) {
      peers_.dial_back(x.sender, me());
      tell_peers();
    }
  }
}

/// Whether our connection goes to a directory that is neither listed nor let in. One that
/// is let in may be the successor of the listed one: our configuration can be outdated.
bool node_state::reaches_stranger(server_id id,
                                  const placed_configuration& judge) const {
  auto other = peers_.remote(id);
  if (!other || peers_.is_unformed(id) || core::names(*judge.value, *other))
    return false;
  return std::ranges::none_of(inbound_, [&](const inbound& x) {
    return x.sender.id == id && x.sender.incarnation == other->incarnation
           && !check_hello(me(), judge, x.sender);
  });
}

/// Returns the nodes that have a connection to us.
std::set<server_id> node_state::inbound_ids() const {
  std::set<server_id> result;
  for (auto& x : inbound_)
    result.insert(x.sender.id);
  return result;
}

void node_state::refuse(const hello_received& msg, const refusal& error) {
  if (hear_refused(msg.content, error))
    return post(self_, msg.connection, stop{});
  auto level = error.reason == refusal_reason::busy ? log_level::warning
                                                    : log_level::error;
  say(level, "refused " + to_string(msg.content.id),
      fmt::format("refused a connection from {}: {}", msg.origin, error.text));
  if (env_.on_foreign && error.reason == refusal_reason::wrong_cluster)
    env_.on_foreign(msg.content);
  post(self_, msg.connection, not_admitted{error});
}

void node_state::on(const incoming_closed& msg) {
  auto known = static_cast<bool>(msg.from.id);
  // `refuse` has logged other reasons.
  auto malformed = msg.refused
                   && (msg.refused->reason == refusal_reason::malformed
                       || !known);
  auto sender = known ? describe(msg.from.id) : std::string{"an unknown node"};
  if (msg.is_etcd)
    say(log_level::warning, "etcd",
        "a member of etcd tries to connect. It cannot be in one cluster with "
        "this member");
  else if (malformed)
    say(log_level::warning, known ? "from " + to_string(msg.from.id) : sender,
        fmt::format("the connection from {} ({}) was {}", sender, msg.origin,
                    msg.reason));
  else
    env_.say.debug(fmt::format("the connection from {} ({}) ended: {}", sender,
                               msg.origin, msg.reason));
  if (!known)
    hear_stranger(msg);
  auto i = std::ranges::find(inbound_, msg.connection, &inbound::connection);
  // It was never admitted, or was replaced by another one.
  if (i == inbound_.end())
    return;
  auto gone = std::move(i->sender);
  inbound_.erase(i);
  tell_relay();
  if (!inbound_ids().contains(msg.from.id))
    tell_servers(member_seen{.member = msg.from});
  hear_gone(gone);
  keep_peers();
}

void node_state::on(const peer_link_changed& msg) {
  auto was_connected = peers_.remote(msg.id).has_value();
  if (!peers_.on(msg))
    return;
  say_link(msg, was_connected);
  tell_links();
  hear_link(msg);
  if (!msg.connected)
    return keep_peers();
  if (bootstrap_) {
    introduce_ourselves(msg.remote);
  } else if (is_formed() && !msg.cluster) {
    // Its introduction may have arrived before we could reach it.
    report_unformed(msg.id);
    send_initial_configuration(msg.remote);
  }
  close_replaced();
}

void node_state::on(const peer_clock_changed& msg) {
  if (peers_.on(msg))
    say(log_level::warning, "clock of " + to_string(msg.id),
        fmt::format("the clock of {} is {} the clock of this machine. "
                    "Synchronize the clocks",
                    describe(msg.id), text_of_offset(msg.offset)));
}

/// @param lost Whether there was a connection before.
void node_state::say_link(const peer_link_changed& msg, bool lost) {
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
  if (auto problem = peers_.address_problem(msg.id); !problem.empty())
    say(log_level::warning, "announced by " + to_string(msg.id),
        fmt::format("{} does not answer at the address that it announces, {}. "
                    "Correct it in the list of that member",
                    peer, problem));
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
  else
    say(log_level::info, matter,
        fmt::format("{} {}: {}",
                    lost ? "lost the connection to" : "cannot reach", peer,
                    msg.reason));
}

// -- groups -------------------------------------------------------------------

void node_state::on(const raft::add_group& msg) {
  routes_->servers[msg.group] = msg.server;
  forget_members(msg.group);
  // Before the server knows a peer, and can send anything.
  if (!msg.types.empty())
    peers_.announce({msg.group, msg.types});
  post(self_, msg.server, new_peers{peers_.table()});
  if (is_formed())
    post(self_, msg.server, formed{env_.cluster, env_.initial});
  else
    post(self_, msg.server, not_formed{waiting_for()});
  for (auto id : connected_)
    post(self_, msg.server,
         peer_changed{
           .id = id, .connected = true, .release = peers_.release_of(id)});
  for (auto& [x, connection, was_sought] : inbound_)
    if (is_ours(x))
      post(self_, msg.server,
           member_seen{.member = {x.id, x.incarnation}, .address = x.address});
  node_heartbeats_.add_group(msg.heartbeat_interval, msg.election_timeout);
  for (auto& [id, x] : told_node_heartbeats_)
    post(self_, msg.server, x);
  // For a single group, node heartbeats would cost as much as its own.
  if (sends_node_heartbeats_)
    post(self_, msg.server, node_heartbeats{drains_});
  else if (routes_->servers.size() > 1)
    announce_node_heartbeats();
}

void node_state::on(const remove_group& msg) {
  forget_members(msg.group);
  routes_->servers.erase(msg.group);
  peers_.forget_types(msg.group);
}

void node_state::on(const drop_group& msg) {
  if (!msg.keeps_data)
    peers_.withdraw_types(msg.group);
}

void node_state::on(const configuration_known& msg) {
  if (!routes_->servers.contains(msg.group) || !msg.newest.value)
    return;
  env_.noted.clear();
  forget_members(msg.group);
  count_members(known_[msg.group] = {msg.newest, msg.committed}, 1);
  close_replaced();
  keep_peers();
  peers_.set_hello(me());
}

void node_state::on(const report_connections& msg) {
  post(self_, msg.reply_to,
       connections_reported{msg.question, peers_.describe()});
}

void node_state::on(stop) {
  for (auto& [id, peer] : peers_.table())
    post(self_, peer, stop{});
  for (auto& x : inbound_)
    post(self_, x.connection, stop{});
  self_->quit();
}

void node_state::forget_members(group_id group) {
  if (auto old = known_.extract(group))
    count_members(old.mapped(), -1);
}

/// Keeps sums over `known_`, so that `keep_peers` need not visit every group.
/// @param step 1 if the configurations are added, -1 if they are removed.
void node_state::count_members(const known_members& known, int step) {
  changed_groups_ += known.newest.index ? step : 0;
  for (auto& conf : {known.newest.value, known.committed.value})
    if (conf)
      for (auto& x : conf->members)
        if ((listed_[{x.id, x.address}] += step) == 0)
          listed_.erase({x.id, x.address});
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
    if (address != env_.address && std::ranges::count(known, address) == 0)
      known.push_back(address);
  };
  auto add_members = [&](const configuration_ptr& conf) {
    if (conf)
      for (auto& x : conf->members)
        add(x.id, x.address);
  };
  if (changed_groups_ == 0)
    add_members(taken_in_by_);
  // The newest address of a member that has moved is tried first.
  add_members(known_.empty() ? env_.initial
                             : known_.begin()->second.newest.value);
  for (auto& [member, count] : listed_)
    add(member.first, member.second);
  auto known = is_known();
  for (size_t i = 0; i < env_.initial_members.size(); ++i)
    if (!known || wanted.count(server_id{i + 1}) > 0)
      add(server_id{i + 1}, env_.initial_members[i]);
  wanted.erase(env_.id);
  if (peers_.keep(wanted, inbound_ids(), me()))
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
      tell_servers(peer_changed{.id = id, .connected = false});
  for (auto id : connected)
    if (connected_.count(id) == 0)
      tell_servers(peer_changed{
        .id = id, .connected = true, .release = peers_.release_of(id)});
  connected_ = std::move(connected);
  tell_relay();
}

void node_state::on(const use_relay& msg) {
  relay_ = msg.relay;
  tell_relay();
}

/// A request and its answer take different connections, so both must be there.
void node_state::tell_relay() {
  if (!relay_)
    return;
  auto usable = peers_.table();
  std::erase_if(usable, [heard = inbound_ids()](auto& x) {
    return !heard.contains(x.first);
  });
  std::set<server_id> older;
  for (auto& x : inbound_)
    if (x.sender.release < library_release{4'000})
      older.insert(x.sender.id);
  post(self_, relay_, relay_peers{std::move(usable), std::move(older)});
}

// -- identity -----------------------------------------------------------------

hello node_state::me() const {
  std::optional<index_t> stored;
  if (is_formed())
    stored = newest_stored(self_id(), *env_.initial,
                           known_.empty() ? env_.noted : known_);
  return {wire::protocol_version, env_.cluster, env_.id, env_.incarnation,
          env_.address,           server_id{},  stored};
}

bool node_state::is_known() const {
  auto has_us = [this](const configuration_ptr& conf) {
    return conf != nullptr
           && (core::find_member(*conf, env_.id) != nullptr
               || core::is_removed(*conf, env_.id));
  };
  if (known_.empty())
    return has_us(env_.initial);
  return std::ranges::any_of(known_, [&](auto& x) {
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
    env_.say.say(level, with_option_names(line, env_.option_names));
}

} // namespace caf::raft
