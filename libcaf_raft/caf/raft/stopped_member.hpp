#pragma once

// The data directory of a member that does not run (docs/operate/recovery.md).

#include "caf/raft/bytes.hpp"
#include "caf/raft/configuration.hpp"
#include "caf/raft/entry.hpp"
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
};

/// Verifies the directory of a member that may be running, by reads that bypass
/// the page cache. It takes no lock, and holds up no write (docs/operate/damage.md).
/// @param go_on Called with the number of bytes after each read. It may sleep,
///              and ends the search by returning false.
/// @returns The first damage; empty if there is none.
result_of<std::string> find_damage(const std::string& directory,
                                   const std::function<bool(size_t)>& go_on);

/// Makes the next start with `node_settings::repair` treat a directory as
/// damaged. Durable when this returns.
result_of<done> distrust(const std::string& directory,
                         const std::string& reason);

// The rules for a cluster that has lost its majority (docs/operate/recovery.md).

using survivor_list = std::vector<std::unique_ptr<stopped_member>>;

/// The remains of one group.
struct group_findings {
  /// The position of the survivor that knows most: its last entry has the highest
  /// term, and then the highest index, as in an election (§3.6.1).
  size_t best = 0;
  /// That survivor's data. All its entries are kept, committed or not.
  stored_group kept;
  /// The voters without an intact directory of the right incarnation.
  std::vector<server_id> lost{};
  /// Whether no acknowledged write is missing, since each quorum includes a
  /// survivor. Otherwise the lost voters may have committed entries after
  /// `kept.last`, or in a later term.
  bool is_complete = false;
  /// Whether the survivors can elect a leader by themselves.
  bool can_live = false;
};

struct findings {
  cluster_id cluster;
  std::vector<group_findings> groups{};
  /// The highest term and the highest index of any survivor.
  entry_id known{};
  /// The addresses of the survivors by id, as `first_member::members`.
  std::vector<std::string> members{};
  /// Why the cluster must not be recovered, for the operator; empty if it may.
  std::string refusal{};
};

/// Compares the directories that are left. It cannot tell if one is an old copy.
/// @returns `invalid_argument` if they are of different clusters, or of none.
result_of<findings> compare_survivors(const survivor_list& survivors);

// Begins a cluster with the state of an earlier one (docs/operate/recovery.md).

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

  CAF_RAFT_ALL_MEMBERS(data_dir, id, members, known, now, sets_aside,
                       time_per_entry)
};

/// The state with which a group begins.
struct first_state {
  group_id group{1};
  /// Has the state, and must have snapshots.
  std::shared_ptr<state_machine> machine;
  /// The version that the machine runs.
  uint64_t version = 1;
  /// The entries of `settings::skip_entries`.
  std::set<entry_id> skipped{};
  /// The library's own state, and the latest time in the log; from a recovery.
  bytes ledger{};
  wall_time time{};
};

struct founded_cluster {
  cluster_id cluster;
  /// The entry of the first snapshot.
  entry_id first;
  /// Where the former data of the directory is; empty if there was none.
  std::string set_aside;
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
