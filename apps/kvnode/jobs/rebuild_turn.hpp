#pragma once

#include <caf/raft/status.hpp>

#include <optional>

namespace kvnode {

/// Decides when a member that still serves well may give up its damaged files. Its
/// memory holds a good copy of the data, so it waits until the others can do
/// without it. Members take turns by the clock: if two of three left together, the
/// third could readmit neither.
class rebuild_turn {
public:
  /// Call this several times in each election timeout.
  /// @param member With its connections.
  bool has_come(const caf::raft::status& member, caf::raft::wall_time now);

private:
  /// Since when the cluster could do without this member.
  std::optional<caf::raft::wall_time> since_;
  /// The commit index of one or two election timeouts ago. Under load, a follower that
  /// works well still lacks the newest entries.
  caf::raft::index_t committed_;
  /// Its next value.
  caf::raft::index_t noted_;
  caf::raft::wall_time noted_at_{};
};

/// Whether there is a leader, the members are not changing, and the other voters
/// that this member is connected to are a majority. A leader counts only those that
/// answer it and need no snapshot.
/// @param needed They must also have stored this entry: a member whose disk hangs still
///               answers heartbeats.
bool is_dispensable(const caf::raft::status& member,
                    caf::raft::index_t needed = {});

} // namespace kvnode
