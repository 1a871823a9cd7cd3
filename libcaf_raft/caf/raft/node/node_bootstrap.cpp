#include "caf/raft/node/node_actor.hpp"

#include "caf/raft/restored_state.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <variant>

// How a member without a cluster gets into one, and how the members of that
// cluster help it (docs/internals/bootstrap.md).

namespace caf::raft {

namespace {

/// The time in which a running cluster connects to a member and answers its introduction.
constexpr timespan time_to_confirm_id = 2 * introduction_interval;

founder founder_of(const node_setup& env) {
  founder result{{env.id, env.incarnation},
                 env.initial_members,
                 env.bootstrap_by_majority,
                 env.bootstrap_wait};
  if (env.restored) {
    result.restored = env.restored->cluster;
    result.first = env.restored->first;
    result.may_begin_alone = env.restored->may_begin_alone;
  }
  return result;
}

/// etcd makes such certificates for itself. Ours always have an authority.
bool is_about_self_signed(std::string_view tls_problem) {
  return tls_problem.find("self-signed certificate") != tls_problem.npos
         && tls_problem.find("chain") == tls_problem.npos;
}

bool are_all_present(const cluster_bootstrap& known, const node_setup& env) {
  for (server_id id{1}; id.value <= env.initial_members.size(); ++id)
    if (id != env.id && !known.is_present(id))
      return false;
  return true;
}

bool would_begin_alone(const node_setup& env) {
  return env.initial_members.size() == 1 && !env.restored
         && env.bootstrap_wait > timespan{};
}

/// Other addresses are only what a caller has claimed, and that caller is judged by its hello.
bool is_about_listed_address(const peer_link_changed& msg,
                             const node_setup& env) {
  return msg.id && msg.id.value <= env.initial_members.size()
         && (msg.address.empty()
             || msg.address == env.initial_members[msg.id.value - 1]);
}

void report_joined(const node_setup& env) {
  if (env.restored && env.restored->on_joined)
    env.restored->on_joined(env.cluster);
}

} // namespace

void node_state::begin_bootstrap() {
  if (is_formed() && env_.promises != founding_record{}) {
    // The process before has ended while it stored the cluster.
    auto initial = std::exchange(env_.initial, nullptr);
    return bootstrap(env_.cluster, *initial);
  }
  if (!env_.id || env_.id.value > env_.initial_members.size())
    return;
  if (is_formed()) {
    if (auto text = changed_list(env_.initial_members, env_.id, *env_.initial);
        !text.empty())
      say(log_level::info, "list", text);
    return report_joined(env_);
  }
  bootstrap_.emplace(self_id(), env_.initial_members, env_.join);
  guard_.emplace(env_.is_listening ? std::optional{now(self_)} : std::nullopt,
                 env_.bootstrap_wait);
  if (!env_.join && !env_.expected_cluster)
    founding_.emplace(founder_of(env_), env_.promises);
  if (env_.on_other_id)
    id_search_.emplace(
      env_.id,
      now(self_) + (knows_only_address() ? timespan{} : time_to_confirm_id));
  say_for_whom_we_wait();
}

/// Such a member has no reason to believe in its id.
bool node_state::knows_only_address() const {
  return env_.on_other_id && env_.join && env_.initial_members.size() == 1;
}

// -- what a member without a cluster learns from connections ------------------

void node_state::hear_member(const hello& sender) {
  if (!bootstrap_ || !guard_)
    return;
  bootstrap_->on_caller({});
  if (sender.cluster)
    guard_->on_member(sender, has_our_state(sender.cluster));
  else
    guard_->on_unformed(sender.address, now(self_));
  say_for_whom_we_wait();
}

bool node_state::hear_refused(const hello& sender, const refusal& error) {
  if (!bootstrap_ || !guard_ || bootstrapping_)
    return false;
  if (error.reason == refusal_reason::version)
    guard_->on_misunderstood(now(self_), would_begin_alone(env_));
  if (error.reason != refusal_reason::wrong_id)
    return false;
  if (!sender.cluster && knows_only_address())
    bootstrap_->on_caller(fmt::format(
      "the member at {} has no cluster yet, and expects this one to found it, "
      "too. Only if the cluster is new, start this one without --join",
      sender.address));
  if (!sender.cluster) {
    // We call listed members ourselves, and compare the lists then. An unlisted caller may
    // only have had a wrong list, so only a member that asks nobody remembers it.
    if (!founding_
        || std::ranges::count(env_.initial_members, sender.address) > 0)
      guard_->on_unformed(sender.address, now(self_));
    else
      guard_->on_wrong_id(sender, now(self_), would_begin_alone(env_));
    return knows_only_address();
  }
  guard_->on_wrong_id(sender, now(self_), has_our_state(sender.cluster));
  if (!id_search_ || !id_search_->takes(sender.to, now(self_))
      || (env_.expected_cluster && sender.cluster != env_.expected_cluster))
    return false;
  env_.on_other_id(sender.to);
  return true;
}

void node_state::hear_stranger(const incoming_closed& msg) {
  if (!bootstrap_ || !guard_)
    return;
  if (msg.is_etcd) {
    guard_->on_etcd(env_.restored != nullptr, now(self_));
  } else if (msg.may_be_member && founding_
             && is_about_self_signed(msg.reason)) {
    guard_->on_etcd(env_.restored != nullptr, now(self_), false);
  } else if (msg.may_be_member) {
    guard_->on_misunderstood(now(self_), would_begin_alone(env_));
    bootstrap_->on_caller("an incoming connection has failed: " + msg.reason);
  }
  say_for_whom_we_wait();
}

void node_state::hear_link(const peer_link_changed& msg) {
  if (!bootstrap_ || !guard_)
    return;
  bootstrap_->on_link(msg.id, msg.connected ? std::string{} : msg.reason);
  if (msg.connected && env_.joins_with.contains(msg.address))
    listed_cluster_ = msg.cluster;
  std::string objection;
  if (msg.is_web_server)
    objection = describe(msg.id)
                + " answers in HTTP. No cluster begins while etcd may be "
                  "running there: stop it, or correct the address in --cluster";
  else if (msg.connected && msg.cluster)
    objection = fmt::format("{} belongs to the running cluster {}, so this "
                            "member bootstraps no other cluster",
                            describe(msg.id), to_string(msg.cluster));
  else if (msg.refused)
    objection = fmt::format("{} {}. It may belong to a running cluster, so no "
                            "other one begins until that is mended",
                            describe(msg.id), msg.reason);
  // Silence does not take an objection back: that member may only be restarting. But a
  // restored member waits for just that, the end of the former cluster.
  auto lasts = !env_.restored;
  if (lasts && !objection.empty())
    objection += ". If that one was stopped for good, start this member again";
  if (is_about_listed_address(msg, env_)
      && (!lasts || !objection.empty() || msg.connected))
    guard_->on_reached(msg.id, std::move(objection), now(self_));
  bootstrap_when_due();
}

void node_state::hear_gone(const hello& sender) {
  if (!bootstrap_ || !guard_)
    return;
  auto id = sender.id;
  bootstrap_->on_gone(id);
  if (founding_)
    founding_->forget(id);
  if (id_search_)
    id_search_->on_gone(id);
  if (std::ranges::none_of(inbound_, [&](const inbound& x) {
        return x.sender.cluster && x.sender.address == sender.address;
      }))
    guard_->on_gone(sender.address, now(self_));
  say_for_whom_we_wait();
  bootstrap_when_due();
}

bool node_state::has_our_state(cluster_id cluster) const {
  return !env_.restored
         || state_of_cluster(cluster)
              == state_of_cluster(env_.restored->cluster);
}

// -- messages -----------------------------------------------------------------

void node_state::on(const node_message_received& msg) {
  if (auto* x = std::get_if<introduce>(&msg.body))
    on(msg.cluster, *x);
  else if (auto* x = std::get_if<introduction_answer>(&msg.body))
    on(msg.cluster, *x);
  else if (auto* x = std::get_if<bootstrapped>(&msg.body))
    on(msg.cluster, *x);
  else if (std::holds_alternative<node_heartbeat>(msg.body))
    on_node_heartbeat(msg);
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
    if (founding_ && answer.verdict == introduction_verdict::waiting)
      founding_->hear(msg.from, msg.founding);
    else if (founding_ && !bootstrap_->is_present(msg.from.id))
      founding_->hear_stranger(msg.from.id, msg.founding);
    if (guard_ && are_all_present(*bootstrap_, env_))
      guard_->on_all_unformed(now(self_));
    peers_.send(msg.from, answer);
    say_for_whom_we_wait();
    bootstrap_when_due();
  }
}

void node_state::on(cluster_id theirs, const introduction_answer& msg) {
  if (!bootstrap_ || (theirs && !has_our_state(theirs)))
    return;
  bootstrap_->on_answer(msg);
  for (auto& x : inbound_) {
    if (!theirs
        || msg.from != member_identity{x.sender.id, x.sender.incarnation})
      continue;
    if (guard_)
      guard_->on_answer(x.sender.address, msg.text);
    // Another cluster must not hold this member at the id that it once had here.
    if (id_search_
        && (env_.joins_with.empty()
            || env_.joins_with.contains(x.sender.address)))
      id_search_->on_answer(msg);
  }
  if (msg.verdict == introduction_verdict::lost_directory)
    say(log_level::error, "directory", msg.text);
  say_for_whom_we_wait();
}

void node_state::on(cluster_id theirs, const bootstrapped& msg) {
  // The guard says why a restored member stays away from a cluster with another state.
  if (!bootstrap_ || bootstrapping_ || theirs != msg.cluster
      || !has_our_state(theirs))
    return;
  auto fits = bootstrap_->check(msg);
  if (fits && founding_ && env_.bootstrap_by_majority)
    fits = check_same_members(env_.initial_members, msg);
  if (fits && !env_.expected_cluster && msg.cluster != listed_cluster_)
    fits = check_joined_members(env_.joins_with, msg);
  if (fits && env_.expected_cluster && msg.cluster != env_.expected_cluster)
    fits = failure{errc::wrong_cluster,
                   fmt::format("{} belongs to cluster {}, but this member was "
                               "started for cluster {}",
                               describe(msg.from.id), to_string(msg.cluster),
                               to_string(env_.expected_cluster))};
  if (!fits) {
    say(log_level::error, "bootstrapped by " + to_string(msg.from.id),
        fits.error().text);
    bootstrap_->on_answer(
      {msg.from, introduction_verdict::differs, fits.error().text});
    return say_for_whom_we_wait();
  }
  if (msg.members)
    taken_in_by_ = std::make_shared<const configuration>(*msg.members);
  bootstrap(msg.cluster, msg.initial);
}

void node_state::on(founding_stored) {
  if (!founding_ || (bootstrapping_ && !first_entry_))
    return;
  founding_->on_stored();
  introduce_to_all();
  bootstrap_when_due();
}

void node_state::on(const cluster_bootstrapped& msg) {
  if (auto first = std::exchange(first_entry_, std::nullopt)) {
    // Storing the state may take long. The others must hear of this cluster meanwhile.
    env_.cluster = msg.cluster;
    peers_.set_hello(me());
    bootstrap_cluster next{msg.cluster, msg.initial,
                           actor_cast<node_actor>(self_)};
    return post(self_, env_.snapshotter,
                store_first_state{env_.restored, *first, env_.disk, next});
  }
  env_.cluster = msg.cluster;
  env_.initial = msg.initial;
  bootstrap_.reset();
  guard_.reset();
  founding_.reset();
  id_search_.reset();
  report_joined(env_);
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
    introduce_to_all();
    say_for_whom_we_wait();
  }
  bootstrap_when_due();
}

void node_state::introduce_ourselves(const member_identity& to) {
  // A member that joins a cluster has no part in the founding of another one.
  if (!bootstrap_
      || ((!founding_ || bootstrapping_) && peers_.is_unformed(to.id)))
    return;
  auto msg = bootstrap_->introduction_to(to);
  if (founding_)
    msg.founding = founding_->report();
  peers_.send(to, msg);
}

void node_state::introduce_to_all() {
  for (auto id : peers_.connected())
    if (auto remote = peers_.remote(id))
      introduce_ourselves(*remote);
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

/// Takes the next step of the founding, if there is one. Sets the timer for the one after
/// it, or for the next introduction.
void node_state::bootstrap_when_due() {
  if (!bootstrap_ || !guard_)
    return;
  auto next = next_introduction_;
  if (founding_ && !bootstrapping_) {
    next = std::min(next, guard_->on_tick(now(self_)));
    auto free_at = bootstrap_->has_tried_all() ? guard_->may_bootstrap_at()
                                               : std::nullopt;
    auto step = founding_->next(now(self_), free_at, rng_());
    if (step.chosen) {
      bootstrap(step.chosen->cluster, step.chosen->initial);
    } else if (step.to_store) {
      env_.promises = *step.to_store;
      post(self_, env_.disk,
           store_founding{*step.to_store, actor_cast<node_actor>(self_)});
    }
    next = std::min(next, step.ask_at.value_or(next));
  }
  wake_at(self_, next, wake{++timer_});
}

void node_state::bootstrap(cluster_id cluster, const configuration& initial) {
  bootstrapping_ = true;
  first_entry_ = promised_first_entry(env_.promises, cluster);
  post(
    self_, env_.disk,
    bootstrap_cluster{cluster, std::make_shared<const configuration>(initial),
                      actor_cast<node_actor>(self_), first_entry_.has_value()});
}

void node_state::say_for_whom_we_wait() {
  auto text = waiting_for();
  say(log_level::info, "bootstrap", text);
  if (std::exchange(told_waiting_for_, text) != text)
    tell_servers(not_formed{text});
}

std::string node_state::waiting_for() const {
  return with_option_names(reason_to_wait(), env_.option_names);
}

std::string node_state::reason_to_wait() const {
  if (bootstrapping_)
    return env_.restored ? "storing the restored state"
                         : "storing the initial configuration";
  if (!bootstrap_ || !guard_)
    return fmt::format("waiting for a leader that has {} in its configuration",
                       describe(env_.id));
  auto objection = guard_->objection(now(self_));
  if (!founding_) {
    if (guard_->has_heard_etcd())
      return objection;
    if (knows_only_address())
      return fmt::format("waiting for a cluster to which a member at {} was "
                         "added{}",
                         env_.address, bootstrap_->problems());
    if (env_.join || !objection.empty())
      return bootstrap_->waiting_for(objection);
    return fmt::format(
      "waiting for a member of cluster {}. A new cluster draws "
      "its own id: to create one, start without a cluster id",
      to_string(env_.expected_cluster));
  }
  if (!objection.empty())
    return objection;
  if (auto text = founding_->other_state(); !text.empty())
    return text;
  if (!founding_->has_quorum())
    return founding_->lack_of_restored() + bootstrap_->waiting_for();
  if (auto due = guard_->may_bootstrap_at(); !due || now(self_) < *due)
    return guard_->waiting_for();
  return "agreeing on a new cluster; " + bootstrap_->waiting_for();
}

} // namespace caf::raft
