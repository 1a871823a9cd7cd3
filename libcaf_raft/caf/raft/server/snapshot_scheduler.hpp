#pragma once

#include "caf/raft/interfaces/actors.hpp"

#include <optional>
#include <string>
#include <vector>

namespace caf::raft {

/// Knows the newest snapshot of a member, keeps the clients that wait for one,
/// and tries again if one has failed.
class snapshot_scheduler {
public:
  /// @param self Must call `expire` and `begin_if_due` for each `snapshot_wake`.
  explicit snapshot_scheduler(scheduled_actor* self) : self_(self) {
    // nop
  }

  // -- the newest snapshot on this member's disk ------------------------------

  /// The disk had this snapshot, or none, when the process started.
  /// @param age Empty if it is not known.
  void recovered(const std::optional<snapshot_head>& newest,
                 std::optional<timespan> age);

  bool is_recovered() const {
    return is_recovered_;
  }

  /// Null if there is none.
  const snapshot_head_ptr& newest() const {
    return newest_;
  }

  /// A snapshot is on disk, our own or that of another member.
  /// @returns False if there is a newer one.
  bool stored(const snapshot_head& head);

  /// Returns the size and age of the newest snapshot, how many were taken, and
  /// how long the last one took.
  snapshot_status describe(time_point now) const;

  // -- taking snapshots -------------------------------------------------------

  void add(const request_snapshot& msg, time_point deadline);

  /// Returns whether a snapshot begins now. All waiting clients wait for this
  /// one.
  /// @param is_log_long The log has grown enough for a snapshot.
  bool begin_if_due(bool is_log_long);

  bool is_under_way() const {
    return begun_at_.has_value();
  }

  /// Why the last attempt failed and is repeated; empty if it succeeded.
  const std::string& problem() const {
    return problem_;
  }

  /// The snapshot is durable, or has failed.
  void ended(const result_of<snapshot_head>& result);

  /// There is a snapshot of the present state: answers all waiting clients,
  /// unless the first release has taken it. It is then taken again for them,
  /// since it lacks the bounds of nested types.
  void have(const snapshot_head& head);

  /// Answers the clients whose time is up.
  void expire();

  /// Answers all clients: the member stops.
  void close();

private:
  struct waiter {
    request_id id;
    client_actor reply_to;
    time_point deadline;
  };

  /// Answers the clients whose deadline is at or before `up_to`.
  void answer(outcome result, time_point up_to = time_point::max());

  scheduled_actor* self_;
  bool is_recovered_ = false;
  snapshot_head_ptr newest_;
  std::optional<time_point> stored_at_;
  /// Set while a snapshot is being taken.
  std::optional<time_point> begun_at_;
  std::string problem_;
  /// Without the size and the age.
  snapshot_status history_;
  /// The last attempt has failed. Do not try again before this time.
  std::optional<time_point> retry_at_;
  std::vector<waiter> waiters_;
};

} // namespace caf::raft
