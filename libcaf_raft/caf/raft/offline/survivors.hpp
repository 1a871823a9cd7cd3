#pragma once

// The rules for a cluster that has lost its majority (docs/operate/recovery.md).

#include "caf/raft/offline/stopped_member.hpp"

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace caf::raft::offline {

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

/// Returns a survivor's data of a group; null if no state can be made of it.
const stored_group* usable_copy(const stopped_member& from, group_id group);

/// Returns whether a survivor's log ends before the entry that has admitted it. The group
/// may then have members that this copy does not list.
/// @param copy A usable one, and not of a group that a catalog has placed.
bool is_newcomer(const stopped_member& x, const stored_group& copy);

/// Compares the copies of one group; none if no directory has a usable one.
/// @param joined For a group of the catalog: the index at which each member has joined it.
std::optional<group_findings>
compare_group(const survivor_list& survivors, group_id group,
              const std::map<server_id, index_t>& joined = {});

} // namespace caf::raft::offline
