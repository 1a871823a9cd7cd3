#include "caf/raft/server/server_actor.hpp"

#include "caf/raft/compat/paced_messages.hpp"
#include "caf/raft/core/membership.hpp"
#include "caf/raft/core/messages.hpp"
#include "caf/raft/server/applier_actor.hpp"

#include <random>
#include <utility>

namespace caf::raft {

constexpr auto reading_the_log = "the log is being read";

server_state::server_state(scheduled_actor* self, server_setup_ptr setup)
  : self_(self),
    setup_(std::move(setup)),
    others_(self, env_.group, env_.joined),
    applier_(spawn_at<applier_state>(self->system(), env_.applier_place, setup_,
                                     actor_cast<server_actor>(self),
                                     progress_)),
    roles_(self, setup_, applier_, tenure_id{draw() ^ env_.run}, progress_),
    open_(env_.me.id, env_.cfg, draw() ^ env_.run),
    clients_(self),
    forwarded_(env_, roles_, others_),
    subscribers_(self),
    subscriptions_(self, env_),
    snapshots_(self, env_, roles_, *progress_, applier_, draw()) {
  joined_.note(env_.me.id, env_.joined);
  if (env_.awaits_first_state)
    log_.emplace();
  else
    read_directory();
}

server_state::~server_state() {
  env_.without_leader->set(env_.group, false);
}

void server_state::read_directory() {
  auto me = actor_cast<server_actor>(self_);
  log_.reset();
  waiting_for_ = reading_the_log;
  post(self_, env_.disk,
       recover_group{env_.group, env_.cfg.recent_log_bytes, me});
  post(self_, env_.snapshotter, recover_snapshot{env_.group, me});
}

/// Returns a random number. These are rarely needed, and a generator would take
/// 2.5 KB in each group.
uint64_t server_state::draw() {
  std::mt19937_64 rng{env_.seed + draws_ / std::mt19937_64::state_size};
  rng.discard(draws_++ % std::mt19937_64::state_size);
  return rng();
}

// -- the end of each turn -----------------------------------------------------

void server_state::turn_ends() {
  auto has_forwarded = std::exchange(has_forwarded_, false);
  if (open_.has_waiting() && !forward_pending_)
    forward_soon(node_heartbeats_ && !has_forwarded);
  if (forwarded_.has_waiting() && !roles_.is_ending())
    forwarded_.pass_on(now_);
  if (auto queries = open_.take_ready_queries(); !queries.empty())
    post(self_, applier_, run_queries{std::move(queries)});
  clients_.answer(open_.take_ended(), committed_);
  watch_machine();
  propose_if_needed();
  if (outbox_.has_sent)
    run_courier();
  if (!moved_.empty())
    report_moved_members();
  if (shutdown_ && shutdown_->advance(now_, open_.delays_stop(), stored_term_))
    finish();
  set_timer();
}

/// Requests that arrive together are forwarded together: a batch costs the same,
/// whatever is in it.
/// @param takes_turns The groups of a node take turns. If its thread is busy, requests
///                    then wait here, where they gather, and not in later queues.
void server_state::forward_soon(bool takes_turns) {
  forward_pending_ = takes_turns || has_more_messages(self_);
  if (takes_turns)
    detail::post_paced(self_, forward_waiting{});
  else if (forward_pending_)
    post_self(self_, forward_waiting{});
  else
    forward_requests();
}

void server_state::on(forward_waiting) {
  forward_pending_ = false;
  has_forwarded_ = true;
  forward_requests();
}

void server_state::watch_machine() {
  auto released = progress_->released.load(std::memory_order_relaxed);
  // The leader's word only starts the watch, since the role may ignore it.
  if (now_ < machine_watch_.next_look() && !machine_watch_.is_stuck())
    released = std::max(released, told_commit_);
  auto has_work = roles_.is_running() && versions_.problem().empty()
                  && (applied_index_ < released || snapshots_.is_loading()
                      || progress_->is_in_view
                      || open_.busy_for(now_) > timespan{});
  if (!machine_watch_.look(
        has_work, progress_->steps.load(std::memory_order_relaxed), now_))
    return;
  if (machine_watch_.is_stuck())
    env_.say.warning(machine_is_stuck_text);
  else
    env_.say.info("the state machine is no longer stuck");
  post(self_, env_.catalog, machine_changed{env_.group});
}

/// Keeps one timer pending, for the nearest of all deadlines.
void server_state::set_timer() {
  constexpr auto never = time_point::max();
  auto nearest = std::min({
    open_.next_deadline(),
    subscriptions_.next_deadline(),
    // They are refused when the role has ended.
    roles_.is_ending() ? never : forwarded_.next_deadline(),
    shutdown_ ? shutdown_->deadline() : never,
    moved_.empty() ? never : next_move_report_at(),
    next_proposal_at(),
    courier_ ? courier_->next_deadline() : never,
    machine_watch_.next_look(),
    // No message says that a view blocks.
    snapshots_.is_taking() ? now_ + env_.cfg.election_timeout : never,
  });
  if (nearest >= alarm_.due())
    return;
  // A timer cannot be cancelled, so those for far deadlines would pile up.
  alarm_.ring_by(self_, std::min(nearest, now_ + std::chrono::minutes(1)));
}

void server_state::on(wake msg) {
  if (!alarm_.take(msg))
    return;
  subscriptions_.expire(now_);
  open_.expire(roles_.leader().id() && disk_space_.problem.empty());
}

time_point server_state::deadline_of(timespan time_left) const {
  return raft::deadline_of(now_, time_left, env_.cfg.request_timeout);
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
    on_removed(notice->index);
  if (msg.connection != 0 && !is_newest_connection(msg))
    return;
  if (msg.types) {
    versions_.compare_programs(core::sender_of(msg.body), *msg.types);
    note_left_behind();
    // Its group may have started after its node connected, and missed the notice.
    tell_removed(core::sender_of(msg.body).id);
  }
  if (versions_.ignores(core::sender_of(msg.body))
      || std::holds_alternative<removal_notice>(msg.body))
    return;
  if (env_.catalog && !admits_sender(msg))
    return;
  // Messages keep their order, also those that settle requests: a shutdown
  // notice concerns what was not answered before it.
  if (!roles_.hold(msg.body))
    on_peer_message(msg.body);
}

/// Returns whether a message arrived on the newest connection of its sender.
/// When a member first sends a message on a new connection, earlier answers may
/// be lost: everything that was forwarded to it until then has an unknown
/// outcome, whatever it answers later. (The hello does not count: a member
/// sends nothing before it is admitted.) Messages on an earlier connection are
/// too late, above all a shutdown notice.
bool server_state::is_newest_connection(const received& msg) {
  auto from = core::sender_of(msg.body);
  auto order = others_.arrived(from, msg.connection);
  if (order > 0) {
    open_.connection_lost(from.id);
    if (!msg.types) {
      versions_.compare_programs(from, {});
      note_left_behind();
    }
  }
  return order >= 0;
}

bool server_state::was_removed(server_id id) const {
  return committed_.value != nullptr && !core::is_joint(*committed_.value)
         && core::is_removed(*committed_.value, id)
         && joined_.is_meant(id, committed_.index);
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
    votes_[from] = {*vote, now_};
  switch (roles_.check_term(msg)) {
    case core::term_verdict::deliver:
      dispatch(msg);
      break;
    case core::term_verdict::refuse:
      // A leader refuses a vote itself: it may take the candidate for asleep.
      if (auto* vote = std::get_if<request_vote>(&msg);
          vote != nullptr && roles_.leads() && vote->term > roles_.term())
        roles_.tell(*vote);
      else if (auto answer = core::answer_stale(env_.me, roles_.term(), msg))
        others_.send(from, *answer);
      break;
    case core::term_verdict::drop:
    case core::term_verdict::newer_term:
      break;
  }
}

void server_state::note_commit_of_leader(index_t committed) {
  if (roles_.leader().sleeps_under())
    lag_.was_level(now_);
  lag_.heard(committed, applied_index_, now_);
}

/// Also adds what the follower's role needs for the answer.
void server_state::note_heartbeat(heartbeat& x) {
  auto& leader = roles_.leader();
  leader.set_unheard(x.unheard);
  roles_.pledge(now_);
  // Heartbeats overtake the entries that crowd a slow link.
  note_commit_of_leader(x.leader_commit);
  x.own_priority = offered_priority(x.commit);
  x.own_lack_of_state = !has_applied_admission() || cannot_apply();
  told_commit_ = std::max(told_commit_, x.commit);
  // It may have overtaken the results of our commands, which must be known
  // before their entries are applied. A commit notice follows them.
  if (open_.awaits_answer({x.from.id, x.term}))
    x.commit = {};
  x.sleeps = leader.set_sleeps(x.from.id, may_sleep(x), x.round, now_);
}

/// Delivers a message of the present term (a pre-vote asks about the next one),
/// or the answer of our own role to a request.
void server_state::dispatch(message& msg) {
  auto& leader = roles_.leader();
  auto from_leader = [&](auto& x) {
    leader.heard(now_, others_.is_connected(leader.id()));
    roles_.tell(std::move(x));
  };
  auto handlers = overloaded{
    [&](append_entries& x) {
      if (snapshots_.machine_needs_snapshot() && !x.prev.index)
        return snapshots_.refuse_machine(index_t{});
      note_commit_of_leader(x.commit);
      from_leader(x);
    },
    [&](heartbeat& x) {
      note_heartbeat(x);
      from_leader(x);
    },
    [&](commit_notice& x) {
      told_commit_ = std::max(told_commit_, x.commit);
      roles_.tell(x);
    },
    [&](heartbeat_result& x) {
      x.sleeps = x.sleeps && others_.has_node_heartbeats(x.from);
      // A group that has halted everywhere must still be able to replace its voters.
      x.lacks_state = x.lacks_state && versions_.problem().empty();
      roles_.tell(x);
    },
    [&](install_snapshot& x) {
      note_commit_of_leader(x.head.last.index);
      from_leader(x);
    },
    [&](propose& x) {
      if (auto refused = versions_.refuse_too_new(x.proposals, newest_, now_);
          !refused.empty())
        others_.send(x.from.id,
                     propose_result{env_.me, roles_.term(), refused});
      forwarded_.add(x, now_);
    },
    [&](propose_result& x) { note_results(x.results); },
    [&](read_index_result& x) {
      if (x.term == roles_.term() && x.from.id == leader.id() && x.commit)
        roles_.tell(commit_known{x.commit});
      open_.read_confirmed(x.id, x.code, x.index, x.by_lease);
    },
    [&](transfer_result& x) {
      // Without an id, it was for the shutdown.
      if (shutdown_ && !x.id && x.code != errc::none && roles_.leads())
        shutdown_->transfer_failed();
      open_.decided(x);
    },
    [&](change_result& x) { open_.decided(x); },
    [&](shutdown_notice& x) { on_shutdown_notice(x); },
    [&](shutdown_notice_result& x) { stop_without(x.from.id); },
    [](removal_notice&) { /* handled before */ },
    [&](auto& x) { roles_.tell(std::move(x)); },
  };
  std::visit(handlers, msg);
}

// -- from the role and the applier --------------------------------------------

void server_state::on(role_answer& msg) {
  dispatch(msg.body);
}

void server_state::on(const log_stored& msg) {
  roles_.tell(msg);
}

void server_state::on(const commit_known& msg) {
  forwarded_.committed(msg.commit, now_);
}

void server_state::on(entries_applied& msg) {
  for (auto& x : msg.released) {
    commit_reached(x.commit_index);
    note_appended(x.appended);
    open_.released({x.last, x.stored, x.committed});
  }
  applied_index_ = msg.last;
  if (!msg.answers.empty())
    versions_.applied(msg.answers.back().entry.term);
  if (!left_behind_.empty())
    note_left_behind();
  note_due(msg.next_due);
  outbox_ = msg.outbox;
  subscriptions_.applied(applied_index_, msg.voids);
  open_.applied(msg.last, std::move(msg.answers));
  snapshots_.on(msg, now_);
}

void server_state::on(const snapshot_installed& msg) {
  snapshots_.installed(*msg.head);
  commit_reached(msg.head->last.index);
}

void server_state::on(const snapshot_loaded& msg) {
  env_.say.info("the state machine has loaded snapshot "
                + to_string(msg.head->last));
  applied_index_ = std::max(applied_index_, msg.head->last.index);
  subscriptions_.applied(applied_index_, msg.voids);
  open_.applied(msg.head->last.index, {});
  outbox_ = msg.outbox;
  snapshots_.loaded(*msg.head, now_);
}

void server_state::on(const damage_found& msg) {
  // No snapshot can replace entries that are not committed.
  if (msg.first > std::max(commit_index_, applied_index_))
    return env_.fail(msg.why);
  snapshots_.repair(msg, now_);
}

void server_state::on(version_changed& msg) {
  snapshots_.enter_version(msg.value.running);
  versions_.changed(msg);
  note_left_behind();
  post(self_, env_.catalog, machine_changed{env_.group});
}

void server_state::on(const snapshot_taken& msg) {
  snapshots_.on(msg, now_);
  if (versions_.running() > env_.versions.oldest)
    post(self_, env_.catalog, machine_changed{env_.group});
}

void server_state::commit_reached(index_t index) {
  if (index <= commit_index_)
    return;
  commit_index_ = index;
  forwarded_.committed(index, now_);
  subscribers_.publish(event(group_event::kind_t::commit));
}

// -- subscribers --------------------------------------------------------------

void server_state::on(const subscribe& msg) {
  subscribers_.add(msg, event(group_event::kind_t::role));
}

void server_state::on(const subscribe_applied& msg) {
  subscriptions_.add(msg, ++last_read_);
}

group_event server_state::event(group_event::kind_t kind) const {
  auto is = [this](core::role_kind x) { return roles_.kind() == x; };
  auto role = is(core::role_kind::leader)          ? role_name::leader
              : is(core::role_kind::candidate)     ? role_name::candidate
              : is(core::role_kind::pre_candidate) ? role_name::pre_candidate
                                                   : role_name::follower;
  return {kind, roles_.term(), role, roles_.leader().id(), commit_index_};
}

// -- from the node and the log ------------------------------------------------

void server_state::on(const formed& msg) {
  cluster_ = msg.cluster;
  initial_ = env_.initial ? env_.initial : msg.initial;
  if (env_.awaits_first_state)
    read_directory();
  begin();
}

void server_state::on(const not_formed& msg) {
  if (!roles_.is_running())
    waiting_for_ = msg.waiting_for;
}

void server_state::on(recovered& msg) {
  if (!msg.log)
    return env_.fail(msg.log.error());
  log_ = std::move(*msg.log);
  // The node may have named the reason already.
  if (!initial_ && waiting_for_ == reading_the_log)
    waiting_for_ = "waiting to join or bootstrap a cluster";
  begin();
  if (!roles_.is_running())
    report_without_role();
}

void server_state::on(const snapshot_recovered& msg) {
  if (!msg.newest)
    return env_.fail(msg.newest.error());
  snapshots_.recovered(msg, now_);
  begin();
}

void server_state::on(const peer_changed& msg) {
  versions_.changed(msg);
  others_.changed(msg);
  if (msg.connected) {
    tell_removed(msg.id);
  } else {
    roles_.leader().lost(msg.id);
    open_.connection_lost(msg.id);
    stop_without(msg.id);
  }
  roles_.tell(msg);
}

void server_state::on(const new_peers& msg) {
  others_.changed(msg);
  roles_.tell(msg);
}

void server_state::on(const node_heartbeat_changed& msg) {
  others_.changed(msg);
  if (roles_.leader().sleeps_under() == msg.id)
    lag_.was_level(msg.last);
  roles_.leader().wake(msg.id, msg.last);
  roles_.tell(msg);
}

void server_state::on(node_heartbeats msg) {
  node_heartbeats_ = msg;
  look_at_clock_ = now_;
  roles_.tell(msg);
}

void server_state::on(const term_stored& msg) {
  stored_term_ = *msg.newest;
}

void server_state::on(const disk_space& msg) {
  disk_space_ = msg;
  clients_.is_disk_full = !msg.problem.empty();
  // A later role must not take this write for a new one.
  disk_space_.about_to_write = 0;
  roles_.tell(msg);
  snapshots_.on(msg, now_);
}

} // namespace caf::raft
