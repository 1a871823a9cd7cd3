#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/configuration.hpp"
#include "caf/raft/entry.hpp"
#include "caf/raft/error.hpp"
#include "caf/raft/time.hpp"
#include "caf/raft/types.hpp"

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace caf::raft::offline {

/// One group's data in a directory. It ends before any damage.
struct stored_group {
  group_id group;
  /// The newest term that the member has seen.
  term_t term;
  /// The last entry that the snapshot covers; 0@0 without one. It is committed.
  entry_id snapshot;
  /// The version of the state machine in the snapshot.
  uint64_t version = 1;
  /// The log has the entries after `base`, up to `last`.
  entry_id base;
  entry_id last;
  /// The newest configuration, committed or not.
  configuration_ptr members;
  /// One sentence for each damaged part; empty if all is intact.
  std::vector<std::string> damage;
  /// The last entry that the member has stored, if that is known. It is above
  /// `last` if damage hides entries.
  index_t written{};
  /// All readable configurations from that of `base` on, oldest first.
  std::vector<placed_configuration> configurations{};
  /// The library's own state in the snapshot, and the latest time at its entry.
  bytes ledger{};
  wall_time time{};
  /// The snapshot cannot be read, and the log does not replace it.
  bool lacks_snapshot = false;
};

/// Reads a directory, and keeps a member from starting in it meanwhile.
class stopped_member {
public:
  /// Reads and verifies everything. It changes no byte of the directory,
  /// and no damage can crash it.
  /// @returns `rejected` if this is no data directory, or if it is in use, newer
  ///          or unreadable; `storage_failed` if it is too damaged to tell whose
  ///          it is.
  static result_of<std::unique_ptr<stopped_member>>
  open(const std::string& directory);

  virtual ~stopped_member() = default;

  /// Gives the entries from `first` to the group's `last`, while `each` returns true.
  virtual result_of<done>
  read_log(group_id group, index_t first,
           const std::function<bool(const entry&)>& each)
    = 0;

  /// Gives the state machine's bytes in the snapshot, in pieces.
  virtual result_of<done>
  read_snapshot(group_id group, const std::function<void(bytes_view)>& each)
    = 0;

  server_id id;
  incarnation_t incarnation;
  /// Unset if the member has never belonged to a cluster.
  cluster_id cluster;
  /// When the member last wrote to its log, by the clock of its machine.
  wall_time last_write{};
  std::vector<stored_group> groups;
  /// All damage, each sentence once. Damage to parts that the groups share is
  /// also listed in each group.
  std::vector<std::string> damage;
  /// Findings that keep no member from starting, such as an interrupted write.
  std::vector<std::string> remarks;
  /// The groups for which `read_snapshot` gives a checkpoint (`in_machine::checkpoints`).
  std::set<group_id> with_checkpoint;
  /// The argument of `open`.
  std::string path;
};

} // namespace caf::raft::offline
