#include "caf/raft/server/role_context.hpp"

#include "caf/raft/assert.hpp"
#include "caf/raft/core/follower.hpp"
#include "caf/raft/core/membership.hpp"
#include "caf/raft/core/messages.hpp"
#include "caf/raft/core/snapshots.hpp"
#include "caf/raft/core/term_check.hpp"
#include "caf/raft/wire/codec.hpp"

#include <utility>
#include <variant>

namespace caf::raft {

namespace {

/// After this many bytes of its clients' commands, the role reports them, so that
/// the server can free their payloads.
constexpr size_t max_untold_bytes = 64 << 10;

} // namespace

role_context::role_context(scheduled_actor* self, const role_setup& setup)
  : self_(self),
    cfg_(setup.cfg),
    server_(setup.server),
    applier_(setup.applier),
    log_(setup.log),
    reader_(setup.reader),
    snapshotter_(setup.snapshotter),
    peers_(setup.peers),
    log_to_(setup.log_to),
    group_(setup.begin_with->state.group),
    me_(setup.begin_with->state.me),
    term_(setup.begin_with->state.term),
    free_space_(setup.begin_with->free_space),
    log_times_(setup.begin_with->log_times),
    log_wait_(setup.begin_with->log_wait),
    released_(setup.begin_with->released) {
  for (auto& [id, size] : setup.accepted_bodies)
    accepts(id, size);
  newest_ = setup.begin_with->newest;
  committed_ = setup.begin_with->committed;
  // A snapshot may have been adopted between two roles.
  note_members(setup.begin_with->state);
}

void role_context::send(server_id to, const message& msg) const {
  send(to, msg, core::lane_of(msg));
}

void role_context::send(server_id to, const message& msg, lane by) const {
  send(to, wire::encode(group_, msg), by);
}

void role_context::send(server_id to, const wire::frame_ptr& frame,
                        lane by) const {
  if (auto i = peers_.find(to); i != peers_.end())
    post(self_, i->second, send_frame{frame, by});
}

void role_context::accepts(server_id id, size_t max_body_size) {
  accepted_bodies_[id] = max_body_size;
  wire::fit_batches(cfg_, max_body_size);
}

size_t role_context::accepted_body(server_id id) const {
  auto i = accepted_bodies_.find(id);
  return i != accepted_bodies_.end() ? i->second : accepted_body_size;
}

void role_context::store(log_write write) {
  CAF_RAFT_ASSERT(write.number > last_write_);
  last_write_ = write.number;
  free_space_.submitted(write.number, size_in_bytes(write.append));
  auto time = now();
  log_wait_.sent(write.number, time);
  post(self_, log_, raft::store{std::move(write), time});
}

void role_context::note_members(const core::raft_state& state) {
  auto& log = state.log;
  auto& newest = log.newest_configuration();
  auto& committed = log.configuration_at(state.commit_index);
  if (newest.value == newest_.value && committed.value == committed_.value)
    return;
  members_known result{newest, committed, {}, state.commit_index};
  // Configurations that a snapshot covers are not in the log.
  for (auto at = committed.index;
       at > committed_.index && at > log.base().index;
       at = log.configuration_at(at - 1).index)
    result.reached.push_back({log.term_at(at).value_or(term_t{}), at});
  newest_ = newest;
  committed_ = committed;
  notify_server(std::move(result));
}

void role_context::note_stored(const log_stored& msg) {
  free_space_.stored(msg.up_to);
  log_wait_.stored(*msg.up_to, now());
  if (msg.since != time_point{})
    log_times_.add(now() - msg.since);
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

void role_context::release(const core::raft_state& state) {
  note_members(state);
  // (This function is called whenever the durable index may have changed.)
  auto durable = state.log.durable_index();
  durable_.forget_behind(durable);
  durable_.add({durable, now(), {}});
  auto last = core::applicable_index(state);
  if (last <= released_)
    return;
  auto content = state.log.recent(released_ + 1, last + 1, SIZE_MAX, SIZE_MAX);
  auto on_disk = durable_.find(last);
  released_entries about{last, state.commit_index,
                         on_disk ? on_disk->stored : time_point{}, now()};
  for (; next_appended_ < appended_.size(); ++next_appended_)
    about.appended.push_back(appended_[next_appended_]);
  post(self_, applier_,
       apply_entries{std::move(about),
                     content ? std::move(*content) : entries{}});
  released_ = last;
  durable_.forget_up_to(last);
}

void role_context::release_and_compact(core::raft_state& state,
                                       index_t needed) {
  if (auto head = core::installed(state)) {
    notify_server(snapshot_installed{head});
    post(self_, applier_, load_snapshot{head});
  }
  release(state);
  if (auto write = core::next_compaction(state, needed, cfg_))
    store(std::move(*write));
}

void role_context::report(ticket id, status value) const {
  if (log_times_.count() > 0)
    value.stages.push_back(core::describe("log", "store", log_times_));
  value.symptoms.log_waits = log_wait_.duration(now());
  notify_server(role_report{id, std::move(value)});
}

bool role_context::answer(core::raft_state& state, const request_vote& msg,
                          bool leader_is_alive) {
  auto granted = msg.pre_vote
                   ? core::grant_pre_vote(state, msg, leader_is_alive)
                   : core::grant_vote(state, msg);
  auto result = core::vote_answer(state, msg, granted);
  if (!granted)
    result.reason = core::why_refused(state, msg, leader_is_alive);
  if (!granted || msg.pre_vote) {
    send(msg.from.id, result);
    return false;
  }
  log_write write;
  write.group = state.group;
  write.number = state.log.next_write();
  write.state = state.state();
  votes_.push_back({write.number, result, msg.from.id});
  store(std::move(write));
  return true;
}

void role_context::send_votes(const durable<write_id>& up_to) {
  while (!votes_.empty() && votes_.front().stored_by <= *up_to) {
    send(votes_.front().to, votes_.front().answer);
    votes_.pop_front();
  }
}

void role_context::refuse(const append_commands& msg) const {
  commands_appended result{
    .origin = msg.origin, .results = {}, .batch = msg.batch};
  for (auto& x : msg.commands)
    result.results.push_back({x.id, errc::no_leader, {}});
  notify_server(std::move(result));
}

void role_context::refuse(const message& request) const {
  reply(core::sender_of(request).id, *core::answer_stale(me_, term_, request));
}

void role_context::reply(server_id to, message answer) const {
  if (to == me_.id)
    notify_server(role_answer{std::move(answer)});
  else
    send(to, answer);
}

void role_context::wake_at(time_point when, role_timer timer) {
  raft::wake_at(self_, when, role_wake{timer, ++generation_});
}

void role_context::hand_off(core::raft_state&& state, core::role_kind next,
                            bool transfer, std::shared_ptr<message> unread) {
  CAF_RAFT_ASSERT(!over_);
  over_ = true;
  note_members(state);
  auto tenure = state.tenure;
  auto handoff = std::make_shared<role_handoff>(
    role_handoff{std::move(state), std::move(free_space_), released_, newest_,
                 committed_, log_times_, log_wait_});
  notify_server(role_ended{tenure, std::move(handoff), next, transfer,
                           std::move(unread), std::move(appended_)});
}

void role_context::campaign(core::raft_state&& state) {
  hand_off(std::move(state), cfg_.pre_vote ? core::role_kind::pre_candidate
                                           : core::role_kind::candidate);
}

status describe(const core::raft_state& state, role_name role) {
  status result;
  result.group = state.group;
  result.id = state.me.id;
  result.incarnation = state.me.incarnation;
  result.role = role;
  result.term = state.term;
  result.leader = state.leader;
  result.commit_index = state.commit_index;
  result.first_index = state.log.first_index();
  result.last_index = state.log.last_index();
  if (state.snapshot)
    result.snapshot_index = state.snapshot->last.index;
  result.members = state.log.newest_configuration();
  auto last = result.last_index;
  if (auto found = state.log.recent(last, last + 1, SIZE_MAX, 1);
      found && !found->empty())
    result.last_entry = found->back();
  return result;
}

} // namespace caf::raft
