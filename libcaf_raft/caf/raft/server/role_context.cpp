#include "caf/raft/server/role_context.hpp"

#include "caf/raft/assert.hpp"
#include "caf/raft/core/follower.hpp"
#include "caf/raft/core/snapshots.hpp"
#include "caf/raft/core/term_check.hpp"
#include "caf/raft/wire/codec.hpp"

namespace caf::raft {

namespace {

/// After this many bytes of its clients' commands, the role reports them, so that
/// the server can free their payloads.
constexpr size_t max_untold_bytes = 64 << 10;

} // namespace

role_actor spawn_role(actor_system& sys, const role_setup& setup) {
  if (setup.kind == core::role_kind::follower)
    return spawn_follower(sys, setup);
  if (setup.kind == core::role_kind::leader)
    return spawn_leader(sys, setup);
  return spawn_candidate(sys, setup);
}

role_context::role_context(scheduled_actor* self, role_setup setup)
  : self_(self),
    setup_(std::move(setup)),
    term_(setup_.handoff->state->term) {
  // A snapshot may have been adopted between two roles.
  note_members(*setup_.handoff->state);
}

// -- handlers -----------------------------------------------------------------

void role_context::on(const append_commands& msg) const {
  commands_appended result{.origin = msg.origin,
                           .results = {},
                           .batch = msg.batch,
                           .is_own = msg.is_own};
  for (auto& x : msg.commands)
    result.results.push_back({x.id, errc::no_leader, {}});
  notify_server(std::move(result));
}

void role_context::on(const log_stored& msg) {
  auto time = now();
  writes().stored(msg.up_to, time);
  if (msg.since != time_point{})
    setup_.handoff->log_times.add(time - msg.since);
  state().log.stored(msg.up_to);
  while (!votes_.empty() && votes_.front().stored_by <= *msg.up_to) {
    send(votes_.front().to, votes_.front().answer);
    votes_.pop_front();
  }
  may_compact_ = true;
}

void role_context::on(const snapshot_stored& msg) {
  core::snapshot_available(state(), msg.head);
  if (msg.replaces_log)
    damaged_up_to_ = msg.head->last.index;
  may_compact_ = true;
}

void role_context::on(const disk_space& msg) {
  writes().reported(usable_space(msg, cfg()));
  disk_is_full_ = !msg.problem.empty();
  is_short_of_space_ = msg.is_short && cfg().frees_space;
  may_compact_ = may_compact_ || is_short_of_space_;
  if (msg.about_to_write > 0)
    writes().busy_with(msg.about_to_write, now());
}

void role_context::on(const new_peers& msg) {
  setup_.peers = msg.peers;
}

void role_context::on(const report_role& msg) {
  auto& own = state();
  status result;
  result.term = own.term;
  result.leader = own.leader;
  result.commit_index = own.commit_index;
  result.first_index = own.log.first_index();
  result.last_index = own.log.last_index();
  if (own.snapshot)
    result.snapshot_index = own.snapshot->last.index;
  result.members = own.log.newest_configuration();
  auto last = result.last_index;
  if (auto found = own.log.recent(last, last + 1, SIZE_MAX, 1);
      found && !found->empty())
    result.last_entry = found->back();
  if (auto& times = setup_.handoff->log_times; times.count() > 0)
    result.stages.push_back(times.describe("log", "store"));
  result.symptoms.log_waits = writes().waits(now());
  // The writes of other groups show as well that the disk is stuck.
  if (auto of_node = env_.condition->waits(now());
      of_node > cfg().election_timeout)
    result.symptoms.log_waits
      = std::max(result.symptoms.log_waits.value_or(of_node), of_node);
  if (own.leader && waiting_commit_
      && waiting_commit_->commit_index == own.commit_index)
    result.symptoms.commit_waits = now() - waiting_commit_->since;
  describe(result);
  notify_server(role_report{msg.id, std::move(result)});
}

void role_context::on(end_role) {
  hand_off({.next = core::role_kind::follower});
  self_->quit();
}

// -- messages -----------------------------------------------------------------

void role_context::send(server_id to, const message& msg) const {
  send(to, send_frame{wire::encode(env_.group, msg, env_.joined),
                      core::lane_of(msg)});
}

void role_context::send(server_id to, send_frame msg) const {
  if (auto i = setup_.peers.find(to); i != setup_.peers.end())
    post(self_, i->second, std::move(msg));
}

void role_context::reply(server_id to, message answer) const {
  if (to == env_.me.id)
    notify_server(role_answer{std::move(answer)});
  else
    send(to, answer);
}

void role_context::refuse(const message& request) const {
  reply(core::sender_of(request).id,
        *core::answer_stale(env_.me, term_, request));
}

bool role_context::vote(const request_vote& msg, bool leader_is_alive) {
  auto& own = state();
  auto granted = msg.pre_vote ? core::grant_pre_vote(own, msg, leader_is_alive)
                              : core::grant_vote(own, msg);
  auto result = core::vote_answer(own, msg, granted);
  if (!granted)
    result.reason = core::why_refused(own, msg, leader_is_alive);
  if (!granted || msg.pre_vote) {
    send(msg.from.id, result);
    return false;
  }
  auto write = own.next_write();
  write.state = own.state();
  votes_.push_back({write.number, result, msg.from.id});
  store(std::move(write));
  return true;
}

// -- the log ------------------------------------------------------------------

void role_context::store(log_write write) {
  auto time = now();
  writes().sent(write.number, size_in_bytes(write.append), time);
  env_.store(self_, std::move(write), time);
}

void role_context::note_appended(const appended_command& command,
                                 size_t bytes) {
  appended_.push_back(command);
  appended_bytes_ += bytes + entry::header_size;
  if (appended_bytes_ < max_untold_bytes)
    return;
  notify_server(own_commands_appended{std::exchange(appended_, {})});
  next_appended_ = 0;
  appended_bytes_ = 0;
}

void role_context::note_members(const core::raft_state& state) {
  auto& log = state.log;
  auto& told = *setup_.handoff;
  auto& newest = log.newest_configuration();
  auto& committed = log.configuration_at(state.commit_index);
  if (newest.value == told.newest.value
      && committed.value == told.committed.value)
    return;
  members_known result{newest, committed, {}, state.commit_index};
  // Configurations that a snapshot covers are not in the log.
  for (auto at = committed.index;
       at > told.committed.index && at > log.base().index;
       at = log.configuration_at(at - 1).index)
    result.reached.push_back({log.term_at(at).value_or(term_t{}), at});
  told.newest = newest;
  told.committed = committed;
  notify_server(std::move(result));
}

void role_context::release() {
  auto& own = state();
  if (auto head = own.installing ? core::installed(own) : nullptr) {
    notify_server(snapshot_installed{head});
    post(self_, setup_.applier, load_snapshot{head});
  }
  note_members(own);
  // This function is called whenever the durable index may have changed.
  auto time = now();
  auto durable = own.log.durable_index();
  if (durable <= own.commit_index)
    waiting_commit_.reset();
  else if (!waiting_commit_
           || waiting_commit_->commit_index != own.commit_index)
    waiting_commit_ = {own.commit_index, time};
  durable_.forget_behind(durable);
  durable_.add({.last = durable, .stored = time});
  auto& released = setup_.handoff->released;
  auto last = core::applicable_index(own);
  if (last <= released)
    return;
  auto content = own.log.recent(released + 1, last + 1, SIZE_MAX, SIZE_MAX);
  auto on_disk = durable_.find(last);
  released_entries about{last, own.commit_index,
                         on_disk ? on_disk->stored : time_point{}, time};
  for (; next_appended_ < appended_.size(); ++next_appended_)
    about.appended.push_back(appended_[next_appended_]);
  post(self_, setup_.applier,
       apply_entries{std::move(about), std::move(content).value_or(entries{})});
  released = last;
  setup_.progress->released.store(last, std::memory_order_relaxed);
  durable_.forget_up_to(last);
}

void role_context::compact() {
  if (!std::exchange(may_compact_, false) || !state().snapshot)
    return;
  auto keeps_nothing = is_short_of_space_
                       || state().log.base().index < damaged_up_to_;
  if (auto write
      = keeps_nothing
          ? core::compact_up_to(state(), state().snapshot->last.index)
          : core::next_compaction(state(), needed_by_followers(), cfg()))
    store(std::move(*write));
}

// -- the end of the tenure ----------------------------------------------------

void role_context::hand_off(role_ended ending) {
  CAF_RAFT_ASSERT(!over());
  note_members(state());
  ending.tenure = state().tenure;
  ending.handoff = std::exchange(setup_.handoff, nullptr);
  ending.handoff->state
    = std::make_unique<core::raft_state>(std::move(state()));
  ending.appended = std::move(appended_);
  notify_server(std::move(ending));
}

bool role_context::postpones(const role_wake& msg) const {
  if (msg.timer != role_timer::election)
    return false;
  // An election that counts already has its place.
  auto others = setup_.election ? 0 : env_.elections->load();
  auto later = env_.limit.postpone({msg.due, msg.postponed}, now(), others,
                                   cfg().election_timeout, setup_.draw);
  if (later)
    set_election_timer(later->due, later->postponed);
  return later.has_value();
}

void role_context::campaign() {
  hand_off({.next = cfg().pre_vote ? core::role_kind::pre_candidate
                                   : core::role_kind::candidate});
}

void role_context::take_over() {
  hand_off({.next = core::role_kind::candidate, .transfer = true});
}

} // namespace caf::raft
