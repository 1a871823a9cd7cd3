#pragma once

#include "caf/raft/core/retention.hpp"
#include "caf/raft/server/applied_subscriptions.hpp"
#include "caf/raft/server/role_host.hpp"

#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace caf::raft {

/// The snapshots of a group's member: which one is on its disk, when the next one is
/// taken, who waits for it, and when the role may remove the entries that it covers.
class member_snapshots {
public:
  /// @param self Must forward every `snapshot_wake` to `on`.
  /// @param env  Like `roles` and `progress`, must outlive this object.
  /// @param draw A random number.
  member_snapshots(scheduled_actor* self, const server_setup& env,
                   const role_host& roles, machine_progress& progress,
                   applier_actor applier, uint64_t draw)
    : self_(self),
      env_(env),
      roles_(roles),
      progress_(progress),
      applier_(std::move(applier)),
      retention_(draw, env.cfg) {
    enter_version(env.versions.oldest);
  }

  /// The newest snapshot on the disk; null if there is none.
  const snapshot_head_ptr& newest() const {
    return newest_;
  }

  /// Whether the state machine is still loading a snapshot.
  bool is_loading() const {
    return is_loading_;
  }

  bool is_taking() const {
    return begun_at_.has_value();
  }

  /// Sets all fields of a status that are about snapshots.
  void describe(status& to, time_point now) const;

  // -- at the start -----------------------------------------------------------

  /// The snapshotter has said what the disk has.
  /// @pre The message is no failure.
  void recovered(const snapshot_recovered& msg, time_point now);

  bool is_recovered() const {
    return is_recovered_;
  }

  /// Gives the state machine its initial state, and adapts the log to it.
  /// @returns False if the log needs a snapshot that is missing, or if the state
  ///          machine is ahead of it. The member has failed then.
  bool begin(role_handoff& first, cluster_id cluster,
             applied_subscriptions& subscriptions);

  /// Whether the state machine has a state of its own disk, but the log is empty.
  bool machine_needs_snapshot() const {
    return machine_needs_snapshot_;
  }

  /// Ends the member, since its state machine is ahead of a log with this end.
  void refuse_machine(index_t log_end) const;

  // -- taking a snapshot ------------------------------------------------------

  /// The state machine runs this version, which may bring checkpoints.
  void enter_version(uint64_t version);

  void on(const request_snapshot& msg, time_point now);
  void on(snapshot_wake, time_point now);
  void on(const snapshot_taken& msg, time_point now);
  void on(const disk_space& msg, time_point now);
  void on(const entries_applied& msg, time_point now);

  /// Takes a snapshot to replace damaged data.
  /// @pre The damaged entries are committed.
  void repair(const damage_found& msg, time_point now);

  /// Tells the role of the newest snapshot, but only after the state machine has
  /// applied all entries that it covers: the role may then remove them from the log.
  void tell_role();

  /// Refuses the clients that wait: the member stops.
  void close();

  // -- receiving a snapshot ---------------------------------------------------

  void on(const chunk_received& msg, time_point now);

  /// The log begins after this snapshot.
  void installed(const snapshot_head& head);

  /// The state machine has the state of this snapshot.
  void loaded(const snapshot_head& head, time_point now);

private:
  void take_if_due(time_point now);
  bool lacks_checkpoint() const;
  void have_snapshot(const snapshot_head& head);
  bool note_stored(const snapshot_head& head, time_point now);
  void answer(outcome result, time_point up_to = time_point::max(),
              bool is_checkpoint = false);

  scheduled_actor* self_;
  const server_setup& env_;
  const role_host& roles_;
  machine_progress& progress_;
  applier_actor applier_;
  core::retention retention_;
  index_t applied_;
  bool has_checkpoints_ = false;
  bool is_disk_short_ = false;
  bool is_recovered_ = false;
  bool is_loading_ = false;
  bool machine_needs_snapshot_ = false;
  snapshot_head_ptr newest_;
  std::optional<time_point> stored_at_;
  /// The role was not told of the newest snapshot yet.
  bool is_untold_ = false;
  /// Set while a snapshot is being taken.
  std::optional<time_point> begun_at_;
  /// The last one that was begun is a whole snapshot between checkpoints.
  bool is_transient_ = false;
  /// Such a snapshot has failed. A checkpoint comes first, or the log would grow while it fails.
  bool owes_checkpoint_ = false;
  /// Why the last attempt has failed, and when it is repeated.
  std::string problem_;
  std::optional<time_point> retry_at_;
  /// The damage that the next snapshot has to replace.
  std::optional<damage_found> damage_;
  /// Until then, reports of damage may be of what the last one has replaced.
  time_point ignores_damage_until_{};
  /// The next snapshot that the role is told of replaces the log.
  bool replaces_log_ = false;
  /// Without the size and the age.
  snapshot_status history_;
  /// The clients that wait for a snapshot, with their deadlines.
  std::vector<std::pair<request_snapshot, time_point>> waiting_;
};

} // namespace caf::raft
