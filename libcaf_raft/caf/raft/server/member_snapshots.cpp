#include "caf/raft/server/member_snapshots.hpp"

#include "caf/raft/core/membership.hpp"
#include "caf/raft/core/snapshots.hpp"
#include "caf/raft/data/deadline.hpp"
#include "caf/raft/detail/checkpoints_by_index.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

namespace caf::raft {

/// How soon a failed snapshot is tried again. Retries continue while nothing
/// can be written, since a snapshot frees space in the log.
constexpr auto snapshot_retry_interval = std::chrono::seconds(10);

/// The log may still have space then, so nothing else tells that the member is stuck.
constexpr std::string_view cannot_receive_text
  = "the snapshot that this member needs cannot be stored; its disk may be "
    "full";

namespace {

bool cannot_receive(const std::string& problem) {
  return problem == cannot_receive_text || problem == snapshot_too_large_text;
}

} // namespace

void member_snapshots::describe(status& to, time_point now) const {
  to.snapshot = history_;
  if (newest_)
    to.snapshot.size = newest_->size;
  if (newest_ && stored_at_)
    to.snapshot.age = now - *stored_at_;
  to.symptoms.is_loading = is_loading_;
  to.symptoms.takes_snapshot = begun_at_.has_value();
  if (begun_at_ && progress_.has_begun_view)
    to.symptoms.snapshot_bytes = progress_.viewed_bytes;
  to.symptoms.snapshot_problem = problem_;
  if (to.trouble.empty() && cannot_receive(problem_))
    to.trouble = problem_;
}

// -- at the start -------------------------------------------------------------

void member_snapshots::recovered(const snapshot_recovered& msg,
                                 time_point now) {
  is_recovered_ = true;
  if (auto& head = *msg.newest)
    newest_ = std::make_shared<const snapshot_head>(*head);
  if (msg.age)
    stored_at_ = now - *msg.age;
}

bool member_snapshots::begin(role_handoff& first, cluster_id cluster,
                             applied_subscriptions& subscriptions) {
  auto& state = *first.state;
  auto& head = newest_;
  auto base = state.log.base();
  if (base.index && (!head || head->last.index < base.index)) {
    env_.fail(
      {errc::storage_failed,
       fmt::format("the log of group {} begins after entry {}, but the "
                   "snapshot of the entries before it is missing. Nothing "
                   "was changed. If other members have this log, move the "
                   "data directory away and restart this member with an "
                   "empty one",
                   env_.group.value, base.index.value)});
    return false;
  }
  // Only entries that are durable here are applied. So a state that is ahead
  // comes from another log, and a snapshot has to replace it.
  auto end = std::max(state.log.last_index(),
                      head ? head->last.index : index_t{});
  machine_needs_snapshot_ = env_.applied_by_machine > end;
  if (machine_needs_snapshot_
      && (end || core::names(state.members(), env_.me))) {
    refuse_machine(end);
    return false;
  }
  start_applying order{head, base, state.log.configuration_at(base.index),
                       state.log.last(), cluster};
  if (head) {
    is_loading_ = true;
    // The previous process may have stored the snapshot and ended before it
    // replaced the log.
    if (auto write = core::install_found(state, head)) {
      env_.say.info("the log is replaced by snapshot " + to_string(head->last));
      env_.store(self_, std::move(*write), now(self_));
      subscriptions.distrust_log(head->last.index);
    }
    state.installing = write_id{};
    have_snapshot(*head);
  }
  first.released = std::max(first.released, state.commit_index);
  // The machine has only committed entries. A snapshot of it needs the replay up to there, and a
  // leader may need that snapshot for a follower before it can commit anything.
  if (env_.checkpoints_from != 0 && !machine_needs_snapshot_)
    core::advance_commit(state, env_.applied_by_machine);
  post(self_, applier_, std::move(order));
  return true;
}

void member_snapshots::refuse_machine(index_t log_end) const {
  env_.fatal(
    {errc::storage_failed,
     fmt::format("the state machine of group {} has applied entry {} "
                 "(applied_index), but the log ends at entry {}: its state "
                 "does not belong to this data directory. Keep its database, "
                 "and put back the directory that it belongs to. {}",
                 env_.group.value, env_.applied_by_machine.value, log_end.value,
                 detail::new_database_advice)});
}

// -- taking a snapshot --------------------------------------------------------

void member_snapshots::enter_version(uint64_t version) {
  if (env_.checkpoints_from == 0 || version < env_.checkpoints_from)
    return;
  has_checkpoints_ = true;
  retention_.use_checkpoints();
}

void member_snapshots::on(const request_snapshot& msg, time_point now) {
  auto deadline = deadline_of(now, msg.time_left, env_.cfg.request_timeout);
  waiting_.emplace_back(msg, deadline);
  wake_at(self_, deadline, snapshot_wake{});
  if (msg.replaces_log)
    replaces_log_ = true;
  // A checkpoint also lets the machine free space, so it is of use at the same entry.
  else if (newest_ && !begun_at_ && newest_->last.index == applied_
           && !has_checkpoints_)
    have_snapshot(*newest_);
  take_if_due(now);
}

/// The state machine may have the last intact copy, so the process does not end: it
/// writes that copy to the disk.
void member_snapshots::repair(const damage_found& msg, time_point now) {
  if (damage_ || now < ignores_damage_until_)
    return;
  // The rest advises to empty a member that cannot start.
  auto found = msg.why.text.substr(0,
                                   msg.why.text.find(". Nothing was changed"));
  env_.say.error("taking a snapshot to replace damaged data: " + found);
  damage_ = msg;
  replaces_log_ = replaces_log_ || msg.first;
  take_if_due(now);
}

void member_snapshots::on(snapshot_wake, time_point now) {
  auto* text = "the snapshot was not durable in time; it may still complete";
  answer({.id = {}, .code = errc::outcome_unknown, .text = text}, now);
  take_if_due(now);
}

void member_snapshots::on(const disk_space& msg, time_point now) {
  is_disk_short_ = msg.is_short;
  if (is_disk_short_ && retention_.would_free_space())
    take_if_due(now);
}

void member_snapshots::on(const entries_applied& msg, time_point now) {
  applied_ = msg.last;
  // Another leader still had the entries.
  if (cannot_receive(problem_))
    problem_.clear();
  retention_.applied(msg.count, msg.bytes, msg.history_bytes);
  if (retention_.is_due() || is_disk_short_ || lacks_checkpoint())
    take_if_due(now);
  // A snapshot may have arrived before the entries that it covers were applied.
  if (is_untold_)
    tell_role();
}

/// A machine that is durable by itself keeps no whole snapshot: it takes space, and a start
/// would load all of it.
bool member_snapshots::lacks_checkpoint() const {
  return has_checkpoints_ && newest_ && !newest_->is_checkpoint && !is_loading_
         && newest_->last.index <= applied_ && progress_.can_take_checkpoint;
}

/// All clients that wait are answered when this snapshot ends.
void member_snapshots::take_if_due(time_point now) {
  auto is_urgent = damage_ || owes_checkpoint_ || lacks_checkpoint()
                   || (is_disk_short_ && retention_.would_free_space());
  auto is_due = retry_at_ ? now >= *retry_at_
                          : is_urgent || retention_.is_due();
  if (begun_at_ || (waiting_.empty() && !is_due))
    return;
  begun_at_ = now;
  retry_at_.reset();
  retention_.begun();
  auto is_whole = std::ranges::any_of(waiting_,
                                      [](auto& x) { return x.first.is_whole; });
  is_transient_ = has_checkpoints_ && is_whole;
  progress_.has_begun_view = false;
  post(self_, applier_,
       take_snapshot{.is_checkpoint = has_checkpoints_ && !is_whole,
                     .is_transient = is_transient_});
}

void member_snapshots::on(const snapshot_taken& msg, time_point now) {
  auto begun_at = std::exchange(begun_at_, std::nullopt);
  auto follows_failure = std::exchange(owes_checkpoint_,
                                       is_transient_ && !msg.head);
  if (msg.head) {
    auto problem = follows_failure && !is_transient_ ? problem_ : "";
    if (std::exchange(damage_, std::nullopt))
      ignores_damage_until_ = now + 5 * env_.cfg.election_timeout;
    if (msg.head->is_checkpoint)
      post(self_, applier_, checkpoint_stored{});
    ++history_.taken;
    history_.last_duration = now - begun_at.value_or(now);
    have_snapshot(*msg.head);
    problem_ = problem;
    retention_.taken(msg.head->size);
    if (note_stored(*msg.head, now))
      tell_role();
    // Only now: the log may have been the last copy of a damaged snapshot.
    if (std::exchange(replaces_log_, false) && roles_.is_running()
        && !is_untold_)
      roles_.tell(snapshot_stored{newest_, true});
    return take_if_due(now);
  }
  auto& reason = msg.head.error();
  if (reason.code != errc::rejected) {
    ++history_.failed;
    problem_ = reason.text;
    retry_at_ = owes_checkpoint_ ? now : now + snapshot_retry_interval;
    wake_at(self_, *retry_at_, snapshot_wake{});
  } else if (auto damage = std::exchange(damage_, std::nullopt);
             damage && !newest_) {
    env_.fail(damage->why); // The state machine has no snapshots.
  }
  answer({.id = {}, .code = reason.code, .text = reason.text});
  // Otherwise a refusal would be repeated at once, without end.
  if (!retry_at_ && lacks_checkpoint()) {
    retry_at_ = now + snapshot_retry_interval;
    wake_at(self_, *retry_at_, snapshot_wake{});
  }
  take_if_due(now);
}

/// There is a snapshot of the present state: answers all waiting clients, unless
/// the first release has taken it. It is then taken again for them, since it lacks
/// the bounds of nested types.
void member_snapshots::have_snapshot(const snapshot_head& head) {
  problem_.clear();
  if (!head.is_of_first_release)
    answer({.id = {}, .entry = head.last}, time_point::max(),
           head.is_checkpoint);
}

/// A snapshot is on disk, our own or that of another member.
/// @returns False if there is a newer one.
bool member_snapshots::note_stored(const snapshot_head& head, time_point now) {
  if (newest_ && head.last.index < newest_->last.index)
    return false;
  newest_ = std::make_shared<const snapshot_head>(head);
  stored_at_ = now;
  return true;
}

/// Answers the clients whose deadline is at or before `up_to`.
/// @param is_checkpoint Those who need a whole snapshot go on waiting.
void member_snapshots::answer(outcome result, time_point up_to,
                              bool is_checkpoint) {
  std::erase_if(waiting_, [&](const auto& x) {
    auto& [request, deadline] = x;
    result.id = request.id;
    auto is_due = deadline <= up_to && !(is_checkpoint && request.is_whole);
    if (is_due)
      post(self_, request.reply_to, result);
    return is_due;
  });
}

void member_snapshots::tell_role() {
  is_untold_ = newest_ && newest_->last.index > applied_;
  if (!roles_.is_running() || !newest_ || is_untold_)
    return;
  roles_.tell(snapshot_stored{newest_});
}

void member_snapshots::close() {
  answer({.id = {}, .code = errc::rejected, .text = "this member is stopping"});
}

// -- receiving a snapshot -----------------------------------------------------

void member_snapshots::on(const chunk_received& msg, time_point now) {
  if (msg.code == errc::no_space)
    problem_ = msg.is_too_large ? snapshot_too_large_text : cannot_receive_text;
  else if (msg.complete && cannot_receive(problem_))
    problem_.clear();
  // Note a newer snapshot even if it is never installed: it has replaced the
  // older one on disk.
  if (msg.complete && note_stored(*msg.head, now)) {
    is_untold_ = true;
    ++history_.received;
  }
  roles_.tell(msg);
}

void member_snapshots::installed(const snapshot_head& head) {
  machine_needs_snapshot_ = false;
  is_loading_ = head.last.index > applied_;
}

void member_snapshots::loaded(const snapshot_head& head, time_point now) {
  is_loading_ = false;
  applied_ = std::max(applied_, head.last.index);
  have_snapshot(head);
  retention_.begun_after(head.size);
  tell_role();
  if (lacks_checkpoint())
    take_if_due(now);
}

} // namespace caf::raft
