#include "caf/raft/core/membership.hpp"
#include "caf/raft/core/snapshots.hpp"
#include "caf/raft/server/server_actor.hpp"

#include <fmt/format.h>

#include <chrono>
#include <utility>

// The snapshots of a member: when one is taken, and what follows when one has
// arrived from another member.

namespace caf::raft {

/// How soon a failed snapshot is tried again. Retries continue while nothing
/// can be written, since a snapshot frees space in the log.
constexpr auto snapshot_retry_interval = std::chrono::seconds(10);

// -- at the start -------------------------------------------------------------

void server_state::on(const snapshot_recovered& msg) {
  if (!msg.newest)
    return fail(msg.newest.error());
  snapshots_.is_recovered = true;
  if (auto& head = *msg.newest)
    snapshots_.newest = std::make_shared<const snapshot_head>(*head);
  if (msg.age)
    snapshots_.stored_at = now_ - *msg.age;
  begin();
}

bool server_state::begin_with_snapshot(role_handoff& first) {
  auto& state = *first.state;
  auto& head = snapshots_.newest;
  auto base = state.log.base();
  if (base.index && (!head || head->last.index < base.index)) {
    fail({errc::storage_failed,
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
                       state.log.last()};
  if (head) {
    loading_ = true;
    // The previous process may have stored the snapshot and ended before it
    // replaced the log.
    if (auto write = core::install_found(state, head)) {
      env_.say.info("the log is replaced by snapshot " + to_string(head->last));
      post(self_, env_.disk, store{std::move(*write), now(self_)});
      subscriptions_.distrust_log(head->last.index);
    }
    state.installing = write_id{};
    have_snapshot(*head);
  }
  first.released = std::max(first.released, state.commit_index);
  post(self_, applier_, std::move(order));
  return true;
}

void server_state::refuse_machine(index_t log_end) const {
  env_.fatal(
    {errc::storage_failed,
     fmt::format("the state machine of group {} has applied entry {} "
                 "(applied_index), but the log ends at entry {}: its state "
                 "does not belong to this data directory. Restore the "
                 "directory that it belongs to, or start the state machine "
                 "with an empty state",
                 env_.group.value, env_.applied_by_machine.value,
                 log_end.value)});
}

// -- taking a snapshot --------------------------------------------------------

void server_state::on(const request_snapshot& msg) {
  auto deadline = deadline_of(msg.time_left);
  snapshots_.waiting.emplace_back(msg, deadline);
  wake_at(self_, deadline, snapshot_wake{});
  auto& newest = snapshots_.newest;
  if (msg.replaces_log)
    snapshots_.replaces_log = true;
  else if (newest && !snapshots_.begun_at
           && newest->last.index == applied_index_)
    have_snapshot(*newest);
  take_snapshot_if_due();
}

/// The state machine may have the last intact copy, so the process does not end: it
/// writes that copy to the disk.
void server_state::on(const damage_found& msg) {
  if (msg.first > std::max(commit_index_, applied_index_))
    return fail(msg.why);
  if (snapshots_.damage || now_ < snapshots_.ignores_damage_until)
    return;
  env_.say.error("taking a snapshot to replace damaged data: " + msg.why.text);
  snapshots_.damage = msg;
  snapshots_.replaces_log = snapshots_.replaces_log || msg.first;
  take_snapshot_if_due();
}

void server_state::on(snapshot_wake) {
  auto* text = "the snapshot was not durable in time; it may still complete";
  answer_snapshot_requests(
    {.id = {}, .code = errc::outcome_unknown, .text = text}, now_);
  take_snapshot_if_due();
}

/// All clients that wait are answered when this snapshot ends.
void server_state::take_snapshot_if_due() {
  auto is_urgent = snapshots_.damage
                   || (disk_space_.is_short && retention_.would_free_space());
  auto is_due = snapshots_.retry_at ? now_ >= *snapshots_.retry_at
                                    : is_urgent || retention_.is_due();
  if (snapshots_.begun_at || (snapshots_.waiting.empty() && !is_due))
    return;
  snapshots_.begun_at = now_;
  snapshots_.retry_at.reset();
  retention_.begun();
  post(self_, applier_, take_snapshot{});
}

void server_state::on(const snapshot_taken& msg) {
  auto begun_at = std::exchange(snapshots_.begun_at, std::nullopt);
  if (msg.head) {
    if (std::exchange(snapshots_.damage, std::nullopt))
      snapshots_.ignores_damage_until = now_ + 5 * env_.cfg.election_timeout;
    ++snapshots_.history.taken;
    snapshots_.history.last_duration = now_ - begun_at.value_or(now_);
    have_snapshot(*msg.head);
    retention_.taken(msg.head->size);
    if (note_stored(*msg.head))
      tell_role_of_snapshot();
    // Only now: the log may have been the last copy of a damaged snapshot.
    if (std::exchange(snapshots_.replaces_log, false) && roles_.is_running()
        && !is_snapshot_untold_)
      roles_.tell(snapshot_stored{snapshots_.newest, true});
    return take_snapshot_if_due();
  }
  auto& reason = msg.head.error();
  if (reason.code != errc::rejected) {
    ++snapshots_.history.failed;
    snapshots_.problem = reason.text;
    snapshots_.retry_at = now_ + snapshot_retry_interval;
    wake_at(self_, *snapshots_.retry_at, snapshot_wake{});
  } else if (auto damage = std::exchange(snapshots_.damage, std::nullopt);
             damage && !snapshots_.newest) {
    fail(damage->why); // The state machine has no snapshots.
  }
  answer_snapshot_requests(
    {.id = {}, .code = reason.code, .text = reason.text});
  take_snapshot_if_due();
}

/// There is a snapshot of the present state: answers all waiting clients, unless
/// the first release has taken it. It is then taken again for them, since it lacks
/// the bounds of nested types.
void server_state::have_snapshot(const snapshot_head& head) {
  snapshots_.problem.clear();
  if (!head.is_of_first_release)
    answer_snapshot_requests({.id = {}, .entry = head.last});
}

/// A snapshot is on disk, our own or that of another member.
/// @returns False if there is a newer one.
bool server_state::note_stored(const snapshot_head& head) {
  if (snapshots_.newest && head.last.index < snapshots_.newest->last.index)
    return false;
  snapshots_.newest = std::make_shared<const snapshot_head>(head);
  snapshots_.stored_at = now_;
  return true;
}

/// Answers the clients whose deadline is at or before `up_to`.
void server_state::answer_snapshot_requests(outcome result, time_point up_to) {
  std::erase_if(snapshots_.waiting, [&](const auto& x) {
    auto& [request, deadline] = x;
    result.id = request.id;
    if (deadline <= up_to)
      post(self_, request.reply_to, result);
    return deadline <= up_to;
  });
}

/// Tells the role of a snapshot only after the state machine has applied all
/// entries that it covers: the role may then remove these entries from the log.
void server_state::tell_role_of_snapshot() {
  auto& newest = snapshots_.newest;
  is_snapshot_untold_ = newest && newest->last.index > applied_index_;
  if (!roles_.is_running() || !newest || is_snapshot_untold_)
    return;
  roles_.tell(snapshot_stored{newest});
}

// -- receiving a snapshot -----------------------------------------------------

void server_state::on(const chunk_received& msg) {
  // Note a newer snapshot even if it is never installed: it has replaced the
  // older one on disk.
  if (msg.complete && note_stored(*msg.head)) {
    is_snapshot_untold_ = true;
    ++snapshots_.history.received;
  }
  roles_.tell(msg);
}

void server_state::on(const snapshot_installed& msg) {
  auto last = msg.head->last.index;
  machine_needs_snapshot_ = false;
  commit_reached(last);
  loading_ = last > applied_index_;
}

void server_state::on(const snapshot_loaded& msg) {
  loading_ = false;
  env_.say.info("the state machine has loaded snapshot "
                + to_string(msg.head->last));
  applied_index_ = std::max(applied_index_, msg.head->last.index);
  subscriptions_.applied(applied_index_, msg.voids);
  open_.applied(msg.head->last.index, {});
  have_snapshot(*msg.head);
  retention_.begun_after(msg.head->size);
  tell_role_of_snapshot();
}

} // namespace caf::raft
