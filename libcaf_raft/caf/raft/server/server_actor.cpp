#include "caf/raft/server/server_actor.hpp"

#include "caf/raft/core/membership.hpp"
#include "caf/raft/core/messages.hpp"
#include "caf/raft/data/deadline.hpp"
#include "caf/raft/detail/type_tree.hpp"

#include <utility>
#include <variant>

namespace caf::raft {

namespace {

applier_actor spawn_applier(scheduled_actor* self, const server_setup& env) {
  applier_state::setup setup{env.group,        env.me,
                             env.make_machine, env.reader,
                             env.snapshotter,  actor_cast<server_actor>(self),
                             env.log_to,       env.fatal,
                             env.machine_use};
  return spawn_at<applier_state>(self->system(), env.applier_place,
                                 std::move(setup));
}

} // namespace

server_state::server_state(scheduled_actor* self,
                           const std::shared_ptr<server_setup>& setup)
  : self_(self),
    env_(*setup),
    rng_(env_.seed),
    others_(self, env_.group),
    applier_(spawn_applier(self, env_)),
    roles_(self, env_, applier_, tenure_id{rng_()}),
    clients_(self, env_.group, env_.me, env_.cfg, rng_()),
    leadership_(self, env_.seed),
    checks_(self),
    membership_(self, env_.group, env_.me, env_.seed),
    reports_(self),
    subscriptions_(self, env_.group, env_.reader),
    snapshots_(self),
    retention_(rng_(), env_.cfg),
    moved_(self, env_.me, env_.cfg.election_timeout, roles_, others_) {
  auto me = actor_cast<server_actor>(self_);
  waiting_for_ = "the log is being read";
  post(self_, env_.log,
       recover_group{env_.group, env_.cfg.recent_log_bytes, me});
  post(self_, env_.snapshotter, recover_snapshot{env_.group, me});
}

server_actor::behavior_type server_state::make_behavior() {
  return {
    [this](submit& msg) { on(msg); },
    [this](const get_status& msg) { on(msg); },
    [this](const get_log& msg) { on(msg); },
    [this](const transfer_leadership& msg) { on(msg); },
    [this](const change_members& msg) { on(msg); },
    [this](const ask_is_leader& msg) { on(msg); },
    [this](const subscribe& msg) { on(msg); },
    [this](const request_snapshot& msg) { on(msg); },
    [this](const stop_group& msg) { on(msg); },
    [this](const confirm_leadership& msg) { on(msg); },
    [this](const subscribe_applied& msg) { subscriptions_.add(msg); },
    [this](submit_batch& msg) { on(msg); },
    [this](const formed& msg) { on(msg); },
    [this](const not_formed& msg) { on(msg); },
    [this](received& msg) { on(msg); },
    [this](const peer_changed& msg) { on(msg); },
    [this](const new_peers& msg) { on(msg); },
    [this](const member_seen& msg) { on(msg); },
    [this](connections_reported& msg) { on(msg); },
    [this](recovered& msg) { on(msg); },
    [this](const term_stored& msg) { on(msg); },
    [this](const disk_space& msg) { on(msg); },
    [this](const log_read& msg) { on(msg); },
    [this](const snapshot_recovered& msg) { on(msg); },
    [this](const snapshot_taken& msg) { on(msg); },
    [this](const chunk_received& msg) { on(msg); },
    [this](const role_ended& msg) { on(msg); },
    [this](const log_stored& msg) { roles_.tell(msg); },
    [this](const log_too_old& msg) { on(msg); },
    [this](const commands_appended& msg) { on(msg); },
    [this](const own_commands_appended& msg) { on(msg); },
    [this](role_answer& msg) { on(msg); },
    [this](const commit_known& msg) { commit_reached(msg.commit); },
    [this](const members_known& msg) { on(msg); },
    [this](const leader_known& msg) { on(msg); },
    [this](const role_report& msg) { on(msg); },
    [this](const snapshot_installed& msg) { on(msg); },
    [this](entries_applied& msg) { on(msg); },
    [this](queries_answered& msg) { on(msg); },
    [this](const snapshot_loaded& msg) { on(msg); },
    [this](snapshot_wake msg) { on(msg); },
    [this](forward_waiting msg) { on(msg); },
    [this](wake msg) { on(msg); },
  };
}

// -- from clients -------------------------------------------------------------

void server_state::on(submit& msg) {
  if (removed_at_)
    return refuse_as_removed(msg);
  auto source = msg.reply_to ? msg.reply_to.id() : 0;
  batched_request one{msg.id, msg.kind, std::move(msg.payload), msg.time_left,
                      source};
  accept({&one, 1}, {msg.reply_to, {}});
}

void server_state::on(submit_batch& msg) {
  if (removed_at_)
    return refuse_as_removed(msg);
  accept(msg.requests, {{}, msg.reply_to});
  clients_.send_batches();
}

void server_state::accept(std::span<batched_request> requests,
                          const reply_address& to) {
  auto time = now(self_);
  auto must_forward = false;
  run_queries local;
  for (auto& x : requests)
    if (x.kind == request_kind::local_query)
      clients_.add_local_query(x, to, time, local);
    else if (clients_.add(x, to, time))
      must_forward = true;
  if (!local.queries.empty())
    post(self_, applier_, std::move(local));
  // Requests that arrive together are forwarded together: a batch costs the
  // same, whatever is in it.
  if (!must_forward)
    arm();
  else if (has_more_messages(self_))
    forward_soon();
  else
    forward_requests();
}

void server_state::forward_soon() {
  if (forward_pending_)
    return;
  forward_pending_ = true;
  post_self(self_, forward_waiting{});
}

void server_state::on(forward_waiting) {
  forward_pending_ = false;
  forward_requests();
}

void server_state::forward_requests() {
  auto route = route_to_leader();
  clients_.forward(route);
  membership_.forward(route);
  moved_.report(route, committed_);
  forward_transfers(route);
  arm();
  continue_stop();
}

leader_route server_state::route_to_leader() const {
  leader_route result;
  auto& leader = roles_.leader();
  if (!leader.id() || roles_.is_ending()
      || shutdown_.has_left(leader.id(), roles_.term()))
    return result;
  result.leader = leader.id();
  result.term = roles_.term();
  // Without a connection, forwarded requests would be lost and their outcome
  // would be unknown.
  if (leads_here())
    result.role = roles_.role();
  else if (!leader.is_silent())
    result.peer = others_.find_connected(leader.id());
  if (result.peer)
    result.max_body_size = others_.accepted_bodies().at(leader.id());
  result.lacks_space = result.peer && !disk_.problem.empty();
  return result;
}

bool server_state::leads_here() const {
  return roles_.leader().id() == env_.me.id && !roles_.is_ending();
}

// -- from other members -------------------------------------------------------

namespace {

/// Returns whether a message of a removed member could disturb the group
/// (§4.2.3): a request for a vote, or any other message of a newer term.
/// Messages of a leader do not count: it may have been removed in a term that
/// is over.
bool is_disturbance(term_t own_term, const message& msg) {
  if (std::holds_alternative<request_vote>(msg))
    return true;
  auto is_leaders = std::holds_alternative<append_entries>(msg)
                    || std::holds_alternative<install_snapshot>(msg)
                    || std::holds_alternative<heartbeat>(msg)
                    || std::holds_alternative<commit_notice>(msg);
  return !is_leaders && core::term_of(msg) > own_term;
}

template <class... Fs>
struct overloaded : Fs... {
  using Fs::operator()...;
};

template <class... Fs>
overloaded(Fs...) -> overloaded<Fs...>;

} // namespace

void server_state::on(received& msg) {
  if (auto* notice = std::get_if<removal_notice>(&msg.body))
    return on_removed(notice->index);
  if (msg.connection != 0
      && !is_newest_connection(core::sender_of(msg.body), msg.connection))
    return;
  if (msg.repeated && !may_be_repeated(msg.body))
    return;
  if (msg.types)
    compare_types(core::sender_of(msg.body), *msg.types);
  if (!type_conflicts_.empty()
      && type_conflicts_.contains(core::sender_of(msg.body)))
    return;
  // Messages keep their order, also those that settle requests: a shutdown
  // notice concerns what was not answered before it.
  if (!roles_.hold(msg.body))
    on_peer_message(msg.body);
}

/// A member whose state machine would misread our data, or we its, is treated as
/// if it were cut off.
void server_state::compare_types(const member_identity& from,
                                 const std::string& types) {
  auto conflict = detail::type_conflict(env_.types, types,
                                        detail::types_of::member);
  if (conflict.empty())
    return;
  auto& text = type_conflicts_[from];
  text = "the state machine of member " + to_string(from.id)
         + " has other types, so its messages are ignored: " + conflict;
  env_.log_to.error(text);
}

/// Returns whether to accept a heartbeat, or the answer to one, that is delivered
/// again. The old connection of a leader that was killed and restarted may still
/// deliver some. And a leader that loses its vote steps down without a message
/// that would end the repetition. (If it still leads for a moment, an election
/// begins a little early.)
bool server_state::may_be_repeated(const message& msg) const {
  if (roles_.leader().is_silent())
    return false;
  auto* x = std::get_if<heartbeat>(&msg);
  if (x == nullptr || newest_ == nullptr)
    return true;
  // One that is to become a voter may be one already.
  auto* known = core::find_member(*newest_, x->from.id);
  return core::is_voter(*newest_, x->from.id)
         || (known != nullptr && known->promote);
}

/// Returns whether a message arrived on the newest connection of its sender.
/// When a member first sends a message on a new connection, earlier answers may
/// be lost: everything that was forwarded to it until then has an unknown
/// outcome, whatever it answers later. (The hello does not count: a member
/// sends nothing before it is admitted.) Messages on an earlier connection are
/// too late, above all a shutdown notice.
bool server_state::is_newest_connection(const member_identity& from,
                                        uint64_t number) {
  auto order = others_.arrived(from, number);
  if (order > 0) {
    clients_.connection_lost(from.id);
    membership_.connection_lost(from.id);
    shutdown_.returned(from.id);
    type_conflicts_.erase(from);
    forward_soon();
  }
  return order >= 0;
}

void server_state::on_peer_message(message& msg) {
  auto from = core::sender_of(msg).id;
  // A removed member must not disturb the group, and is told that it was
  // removed.
  if (was_removed(from) && is_disturbance(roles_.term(), msg)) {
    if (core::settles_requests(msg))
      dispatch(msg);
    return tell_removed(from);
  }
  // Answer at once if the sender takes this member for a leader.
  if (!roles_.is_running()) {
    if (auto answer = core::answer_unready(env_.me, msg))
      others_.send(from, *answer);
    return;
  }
  if (auto* vote = std::get_if<vote_result>(&msg);
      vote != nullptr && roles_.is_present(vote->tenure))
    votes_.add(*vote, now(self_));
  switch (roles_.check_term(msg)) {
    case core::term_verdict::deliver:
      dispatch(msg);
      break;
    case core::term_verdict::refuse:
      if (auto answer = core::answer_stale(env_.me, roles_.term(), msg))
        others_.send(from, *answer);
      break;
    case core::term_verdict::drop:
    case core::term_verdict::newer_term:
      break;
  }
}

/// Delivers a message of the present term. (A pre-vote asks about the next
/// term.)
void server_state::dispatch(message& msg) {
  auto from_leader = [this](auto& x) {
    leader_speaks();
    roles_.tell(std::move(x));
  };
  std::visit(
    overloaded{
      [&](append_entries& x) {
        if (machine_needs_snapshot_ && !x.prev.index)
          return refuse_machine(index_t{});
        from_leader(x);
      },
      [&](heartbeat& x) {
        roles_.leader().set_unheard(x.unheard);
        from_leader(x);
      },
      [&](install_snapshot& x) { from_leader(x); },
      [this](propose& x) {
        roles_.tell(append_commands{x.from.id, std::move(x.proposals)});
      },
      [this](propose_result& x) {
        clients_.appended(x.results);
        forward_soon();
      },
      [this](read_index_result& x) {
        if (x.term == roles_.term() && x.from.id == roles_.leader().id()
            && x.commit)
          roles_.tell(commit_known{x.commit});
        if (x.from.id == env_.me.id)
          checks_.answer(x.id, x.code, roles_.term());
        clients_.read_confirmed(x.id, x.code, x.index, applier_);
        if (clients_.requests().has_waiting())
          forward_soon();
      },
      [this](transfer_result& x) { transfer_answered(x); },
      [this](change_result& x) {
        membership_.decided(x, now(self_) + env_.cfg.heartbeat_interval / 2);
        forward_soon();
      },
      [this](shutdown_notice& x) { on_shutdown_notice(x); },
      [this](shutdown_notice_result& x) {
        shutdown_.acknowledged(x.from.id);
        continue_stop();
      },
      [](removal_notice&) { /* handled before */ },
      [this](auto& x) { roles_.tell(std::move(x)); },
    },
    msg);
}

void server_state::leader_speaks() {
  auto& leader = roles_.leader();
  if (leader.heard(now(self_), others_.is_connected(leader.id())))
    forward_soon();
}

// -- from the role ------------------------------------------------------------

void server_state::on(const commands_appended& msg) {
  if (msg.origin != env_.me.id)
    return others_.send(msg.origin,
                        propose_result{env_.me, roles_.term(), msg.results});
  clients_.appended(msg.results);
  forward_soon();
}

void server_state::on(const own_commands_appended& msg) {
  clients_.appended_here(msg.commands);
}

void server_state::on(role_answer& msg) {
  dispatch(msg.body);
}

// -- from the applier ---------------------------------------------------------

void server_state::on(entries_applied& msg) {
  for (auto& x : msg.released)
    commit_reached(x.commit_index);
  membership_.commit_reached(commit_index_);
  applied_index_ = msg.last;
  subscriptions_.applied(applied_index_);
  clients_.applied(msg, applier_);
  // Large commands wait until earlier ones are applied.
  if (clients_.requests().has_waiting() || !membership_.empty())
    forward_soon();
  retention_.applied(msg.count, msg.bytes);
  if (retention_.is_due())
    take_snapshot_if_due();
  // A snapshot may have arrived before the entries that it covers were applied.
  if (is_snapshot_untold_)
    tell_role_of_snapshot();
  continue_stop();
}

void server_state::commit_reached(index_t index) {
  if (index <= commit_index_)
    return;
  commit_index_ = index;
  reports_.publish(event(group_event::kind_t::commit));
}

void server_state::on(queries_answered& msg) {
  clients_.answered(msg);
  continue_stop();
}

// -- from the node and the log ------------------------------------------------

void server_state::on(const formed& msg) {
  cluster_ = msg.cluster;
  initial_ = msg.initial;
  begin();
}

void server_state::on(const not_formed& msg) {
  if (!roles_.is_running())
    waiting_for_ = msg.waiting_for;
}

void server_state::on(recovered& msg) {
  if (!msg.log) {
    env_.log_to.error(msg.log.error().text);
    env_.fatal(msg.log.error());
    return;
  }
  log_ = std::move(*msg.log);
  if (!initial_)
    waiting_for_ = "waiting to join or bootstrap a cluster";
  begin();
  for (auto id : std::exchange(held_reports_, {}))
    ask_for_report(id);
}

void server_state::on(const peer_changed& msg) {
  others_.changed(msg);
  if (msg.connected) {
    tell_removed(msg.id);
  } else {
    roles_.leader().lost(msg.id);
    clients_.connection_lost(msg.id);
    membership_.connection_lost(msg.id);
    shutdown_.acknowledged(msg.id);
    continue_stop();
  }
  forward_soon();
  roles_.tell(msg);
}

void server_state::on(const new_peers& msg) {
  others_.changed(msg);
  roles_.tell(msg);
}

void server_state::on(const term_stored& msg) {
  stored_term_ = *msg.newest;
}

void server_state::on(const disk_space& msg) {
  disk_ = msg;
  // A later role must not take this write for a new one.
  disk_.about_to_write = 0;
  roles_.tell(msg);
}

// -- deadlines ----------------------------------------------------------------

time_point server_state::deadline_of(timespan time_left) const {
  return raft::deadline_of(now(self_), time_left, env_.cfg.request_timeout);
}

/// Keeps one timer pending, for the nearest of all deadlines.
void server_state::arm() {
  auto nearest = clients_.requests().next_deadline();
  for (auto& other : {leadership_.next_deadline(), membership_.next_deadline(),
                      shutdown_.deadline(), moved_.next_deadline()})
    if (other && (!nearest || *other < *nearest))
      nearest = other;
  if (!nearest || (armed_for_ && *armed_for_ <= *nearest))
    return;
  armed_for_ = nearest;
  wake_at(self_, *nearest, wake{++wake_generation_});
}

void server_state::on(wake msg) {
  if (msg.generation != wake_generation_)
    return;
  armed_for_.reset();
  auto time = now(self_);
  clients_.expire(time, roles_.leader().id() && disk_.problem.empty());
  leadership_.expire(time);
  membership_.expire(time);
  continue_stop();
  if (clients_.requests().has_waiting() || !membership_.empty()
      || !moved_.empty())
    forward_soon();
  arm();
}

} // namespace caf::raft
