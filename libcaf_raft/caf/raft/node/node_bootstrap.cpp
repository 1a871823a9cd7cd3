#include "caf/raft/node/node_actor.hpp"

#include <fmt/format.h>

#include <utility>
#include <variant>

// How a member without a cluster gets into one, and how the members of that
// cluster help it (docs/library/membership.md).

namespace caf::raft {

void node_state::on(const node_message_received& msg) {
  if (auto* x = std::get_if<introduce>(&msg.body))
    on(msg.cluster, *x);
  else if (auto* x = std::get_if<introduction_answer>(&msg.body))
    on(msg.cluster, *x);
  else if (auto* x = std::get_if<bootstrapped>(&msg.body))
    on(msg.cluster, *x);
  else if (std::holds_alternative<pulse>(msg.body))
    on_pulse(msg);
  else if (is_formed() && msg.cluster == env_.cluster)
    post(self_, relay_, msg);
}

void node_state::on(cluster_id theirs, const introduce& msg) {
  // Outdated: the sender belongs to a cluster by now.
  if (theirs)
    return;
  auto matter = "introduction of " + to_string(msg.from.id);
  if (is_formed()) {
    report_unformed(msg.from.id);
    auto answer = answer_unformed(self_id(), *env_.initial, known_, msg);
    if (!answer)
      return send_initial_configuration(msg.from);
    auto waits = answer->verdict == introduction_verdict::waiting;
    say(waits ? log_level::info : log_level::error, matter, answer->text);
    peers_.send(msg.from, *answer);
  } else if (bootstrap_) {
    auto answer = bootstrap_->on_introduce(msg);
    if (answer.verdict != introduction_verdict::waiting)
      say(log_level::error, matter, answer.text);
    peers_.send(msg.from, answer);
    say_for_whom_we_wait();
    bootstrap_when_due();
  }
}

void node_state::on(cluster_id theirs, const introduction_answer& msg) {
  if (!bootstrap_)
    return;
  bootstrap_->on_answer(msg);
  if (guard_ && theirs)
    guard_->on_answer(msg);
  if (msg.verdict == introduction_verdict::lost_directory)
    say(log_level::error, "directory", msg.text);
  say_for_whom_we_wait();
}

void node_state::on(cluster_id theirs, const bootstrapped& msg) {
  if (!bootstrap_ || bootstrapping_ || theirs != msg.cluster)
    return;
  auto fits = bootstrap_->check(msg);
  if (fits && env_.expected_cluster && msg.cluster != env_.expected_cluster)
    fits = failure{errc::wrong_cluster,
                   fmt::format("{} belongs to cluster {}, but this member was "
                               "started for cluster {}",
                               describe(msg.from.id), to_string(msg.cluster),
                               to_string(env_.expected_cluster))};
  if (!fits)
    return say(log_level::error, "bootstrapped by " + to_string(msg.from.id),
               fits.error().text);
  if (msg.members)
    taken_in_by_ = std::make_shared<const configuration>(*msg.members);
  bootstrap(msg.cluster, msg.initial);
}

void node_state::on(const cluster_bootstrapped& msg) {
  env_.cluster = msg.cluster;
  env_.initial = msg.initial;
  bootstrap_.reset();
  guard_.reset();
  auto count = msg.initial->members.size();
  env_.say.info(fmt::format("joined cluster {} with {} initial member{}",
                            to_string(msg.cluster), count,
                            count == 1 ? "" : "s"));
  // The peers connect again with the new hello. Nodes without a cluster get the
  // initial configuration then.
  peers_.set_hello(me());
  // Connections from other clusters end. Nodes without a cluster stay connected.
  for (auto& x : inbound_)
    if (auto error = check_hello(me(), placed_configuration{}, x.sender))
      post(self_, x.connection, not_admitted{*error});
    else if (is_ours(x.sender))
      post(self_, x.connection, route_table_ptr{routes_});
  keep_peers();
  tell_servers(formed{env_.cluster, env_.initial});
}

void node_state::on(listening) {
  if (!guard_)
    return;
  guard_->on_listening(now(self_));
  say_for_whom_we_wait();
  bootstrap_when_due();
}

void node_state::on(wake msg) {
  if (msg.generation != timer_ || !bootstrap_)
    return;
  if (now(self_) >= next_introduction_) {
    next_introduction_ = now(self_) + introduction_interval;
    for (auto id : peers_.connected())
      introduce_ourselves(*peers_.remote(id));
    say_for_whom_we_wait();
  }
  bootstrap_when_due();
}

void node_state::introduce_ourselves(const member_identity& to) {
  // A member that joins a cluster has no part in the bootstrap of another one.
  if ((env_.join || (bootstrapping_ && env_.bootstrap_by_majority))
      && peers_.is_unformed(to.id))
    return;
  if (auto msg = bootstrap_->introduction_to(to))
    peers_.send(to, *msg);
  else
    say(log_level::error, "bootstrap member",
        fmt::format("{} is back with an older data directory, and may have "
                    "created a cluster with either one. Restore the directory "
                    "that it had last, or restart this member if the present "
                    "one is right",
                    describe(to.id)));
}

/// Tells the groups of a member without a cluster, if it is the process that
/// our own connection to that member reaches. Any other one only claims its id
/// and address.
void node_state::report_unformed(server_id id) {
  auto reached = peers_.remote(id);
  for (auto& x : inbound_)
    if (reached == member_identity{x.sender.id, x.sender.incarnation}
        && !x.sender.cluster)
      tell_servers(member_seen{
        .member = *reached, .address = x.sender.address, .unformed = true});
}

/// Does nothing if no configuration names this incarnation of the member.
void node_state::send_initial_configuration(const member_identity& to) {
  if (auto msg = bootstrapped_for(self_id(), env_.cluster, *env_.initial,
                                  known_, to))
    peers_.send(to, *msg);
}

/// Creates the cluster if it may be created. Sets the timer for the earliest
/// time for that, or for the next introduction.
void node_state::bootstrap_when_due() {
  if (!bootstrap_)
    return;
  auto next = next_introduction_;
  auto initial = bootstrap_->complete(peers_.connected());
  complete_since_ = initial
                      ? std::optional{complete_since_.value_or(now(self_))}
                      : std::nullopt;
  auto due = guard_ ? guard_->may_bootstrap_at() : std::nullopt;
  if (initial && complete_since_ && due && !bootstrapping_
      && !env_.expected_cluster) {
    auto when = *complete_since_ + bootstrap_->patience(env_.bootstrap_wait);
    when = std::max(when, due.value_or(when));
    // The id is unique even if two nodes have the same seed: no other directory
    // has our incarnation.
    if (now(self_) >= when)
      bootstrap(cluster_id{(rng_() ^ env_.incarnation.value) | 1}, *initial);
    else
      next = std::min(next, when);
  }
  wake_at(self_, next, wake{++timer_});
}

void node_state::bootstrap(cluster_id cluster, const configuration& initial) {
  bootstrapping_ = true;
  bootstrap_client me = actor_cast<node_actor>(self_);
  auto shared = std::make_shared<const configuration>(initial);
  post(self_, env_.disk, bootstrap_cluster{cluster, shared, me});
}

void node_state::say_for_whom_we_wait() {
  auto text = waiting_for();
  say(log_level::info, "bootstrap", text);
  if (std::exchange(told_waiting_for_, text) != text)
    tell_servers(not_formed{text});
}

std::string node_state::waiting_for() const {
  if (bootstrapping_)
    return "storing the initial configuration";
  if (!bootstrap_)
    return fmt::format("waiting for a leader that has {} in its configuration",
                       describe(env_.id));
  if (bootstrap_->is_bootstrap_member() && env_.expected_cluster)
    return fmt::format(
      "waiting for a member of cluster {}. A new cluster draws "
      "its own id: to create one, start without a cluster id",
      to_string(env_.expected_cluster));
  if (guard_ && bootstrap_->complete(peers_.connected()))
    return guard_->waiting_for();
  return bootstrap_->waiting_for();
}

} // namespace caf::raft
