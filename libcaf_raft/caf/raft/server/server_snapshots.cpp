#include "caf/raft/core/membership.hpp"
#include "caf/raft/core/snapshots.hpp"
#include "caf/raft/server/server_actor.hpp"

#include <fmt/format.h>

#include <utility>

// The snapshots of a member: when one is taken, and what follows when one has
// arrived from another member.

namespace caf::raft {

// -- at the start -------------------------------------------------------------

void server_state::on(const snapshot_recovered& msg) {
  if (!msg.newest)
    return fail(msg.newest.error());
  snapshots_.recovered(*msg.newest, msg.age);
  begin();
}

bool server_state::begin_with_snapshot(role_handoff& first) {
  auto& state = first.state;
  auto& head = snapshots_.newest();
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
    snapshots_.have(*head);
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
  snapshots_.add(msg, deadline_of(msg.time_left));
  auto& newest = snapshots_.newest();
  if (newest && !snapshots_.is_under_way()
      && newest->last.index == applied_index_)
    snapshots_.have(*newest);
  take_snapshot_if_due();
}

void server_state::on(snapshot_wake) {
  snapshots_.expire();
  take_snapshot_if_due();
}

void server_state::take_snapshot_if_due() {
  auto is_urgent = disk_space_.is_short && retention_.would_free_space();
  if (!snapshots_.begin_if_due(is_urgent || retention_.is_due()))
    return;
  retention_.begun();
  post(self_, applier_, take_snapshot{});
}

void server_state::on(const snapshot_taken& msg) {
  snapshots_.ended(msg.head);
  if (msg.head)
    retention_.taken(msg.head->size);
  if (msg.head && snapshots_.stored(*msg.head))
    tell_role_of_snapshot();
  take_snapshot_if_due();
}

/// Tells the role of a snapshot only after the state machine has applied all
/// entries that it covers: the role may then remove these entries from the log.
void server_state::tell_role_of_snapshot() {
  auto& newest = snapshots_.newest();
  is_snapshot_untold_ = newest && newest->last.index > applied_index_;
  if (roles_.is_running() && newest && !is_snapshot_untold_)
    roles_.tell(snapshot_stored{newest});
}

// -- receiving a snapshot -----------------------------------------------------

void server_state::on(const chunk_received& msg) {
  // Note a newer snapshot even if it is never installed: it has replaced the
  // older one on disk.
  if (msg.complete && snapshots_.stored(*msg.head))
    is_snapshot_untold_ = true;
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
  has_operations_ = has_operations_ || msg.head->ledger_size > 0;
  env_.say.info("the state machine has loaded snapshot "
                + to_string(msg.head->last));
  applied_index_ = std::max(applied_index_, msg.head->last.index);
  subscriptions_.applied(applied_index_, msg.voids);
  open_.applied(msg.head->last.index, {});
  snapshots_.have(*msg.head);
  retention_.begun_after(msg.head->size);
  tell_role_of_snapshot();
}

} // namespace caf::raft
