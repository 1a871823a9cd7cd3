#pragma once

// Begins a cluster with the state of an earlier one (docs/operate/recovery.md).

#include "caf/raft/bytes.hpp"
#include "caf/raft/data/first_state.hpp"
#include "caf/raft/detail/bindings.hpp"
#include "caf/raft/error.hpp"
#include "caf/raft/state_machine.hpp"
#include "caf/raft/time.hpp"
#include "caf/raft/types.hpp"

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace caf::raft::offline {

/// The member with which a new cluster begins; at first its only voter.
struct first_member {
  std::string data_dir;
  server_id id{1};
  /// As in `node_settings`. The others start with `join`, the new cluster id and
  /// empty directories, and become voters by themselves. An id with an empty
  /// address counts as removed.
  std::vector<std::string> members;
  /// The highest term and the highest index that the former cluster is known to
  /// have used.
  entry_id known{};
  wall_time now{};
  /// Whether data in the directory is set aside. Otherwise it must be empty.
  bool sets_aside = false;
  /// The first index counts these times since 2020. No former cluster may have added
  /// more than one entry in each, on average.
  timespan time_per_entry = std::chrono::microseconds{1};
  /// For files of the program's own. Both run while the directory is locked, and may throw
  /// to refuse. This one comes before anything is written.
  std::function<void()> on_locked{};
  /// Gets the folder with the new data, before that takes its place.
  std::function<void(const std::string&)> on_written{};

  CAF_RAFT_ALL_MEMBERS(data_dir, id, members, known, now, sets_aside,
                       time_per_entry, on_locked, on_written)
};

struct founded_cluster {
  cluster_id cluster;
  /// The entry of the first snapshot.
  entry_id first;
  /// Where the former data of the directory is; empty if there was none.
  std::string set_aside;
  /// A line for each range of messages between groups that only the sender
  /// or only the receiver has kept.
  std::string in_doubt{};

  CAF_RAFT_ALL_MEMBERS(cluster, first, set_aside, in_doubt)
};

/// Returns the entry with which a new cluster begins. Its index is the number of
/// microseconds since 2020, and its term that of seconds. No cluster is that fast,
/// so no earlier one has used them, not even in the part of its log that is lost.
/// @returns `invalid_argument` if the index is not above the known one.
result_of<entry_id> first_entry(const first_member& cfg);

/// Writes the first directory of a cluster with a new identity. After a failure or a
/// crash, no member can start with a part of the result.
result_of<founded_cluster>
found_cluster(const first_member& cfg, const std::vector<first_state>& groups);

/// As above, with an id that no other cluster may have.
result_of<founded_cluster>
found_cluster_as(cluster_id id, const first_member& cfg,
                 const std::vector<first_state>& groups);

/// Moves the data of a stopped member to a new directory within its own.
/// @returns That directory; empty if there was no data.
result_of<std::string> set_aside(const std::string& data_dir);

} // namespace caf::raft::offline

CAF_RAFT_BOUND_MEMBERS(caf::raft::offline::first_member, 6)
CAF_RAFT_BOUND_MEMBERS(caf::raft::offline::founded_cluster, 3)
