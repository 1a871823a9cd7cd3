#pragma once

#include "caf/raft/catalog_overview.hpp"
#include "caf/raft/detail/bindings.hpp"
#include "caf/raft/settings.hpp"
#include "caf/raft/types.hpp"

#include <functional>
#include <memory>
#include <vector>

// Groups that have names, and come and go while the nodes run (docs/library/groups.md).
// These are the messages of the handle that `node::spawn_catalog` returns, and of a
// `remote_catalog`. All are linearizable, and fail with `no_leader` without a majority of
// the nodes.

namespace caf::raft::in_catalog {

/// The group that replicates the catalog. On a node that has it, all larger ids
/// belong to the groups in the catalog.
inline constexpr group_id own_group{1'000'000'000'000};

/// When groups move by themselves (docs/library/placement.md). Give all nodes the same
/// rules: those of the catalog's leader apply.
struct placement_rules {
  /// A node that is silent for this long counts as lost, and its members are replaced on
  /// other nodes. Zero: never.
  timespan replace_after{};
  /// Moves groups until all nodes have about as many members.
  bool rebalance = false;
  /// The most moves that the catalog begins at a time.
  size_t max_moves = 32;
  /// How fast each move copies the state of its group; zero: no limit.
  size_t move_bytes_per_second = 64 << 20;

  bool operator==(const placement_rules&) const = default;
};

/// The settings of a catalog at one node.
struct options {
  /// The settings of each group in the catalog.
  settings groups{};
  /// The settings of `own_group`.
  settings catalog{};
  /// How many members a new group gets, if there are as many nodes.
  size_t members = 3;
  /// Called before this node deletes its data of a group that was removed or has
  /// moved away, and after the state machine is destroyed: for a machine with a
  /// disk of its own. Called again if the process ends before the data is gone.
  /// With `make_durable`, also deletes the copy that a restore has loaded on trial.
  std::function<void(group_id)> on_drop{};
  placement_rules placement{};
  /// Nodes that may fail together have the same zone, such as the name of their rack.
  /// Empty: this node is a zone by itself.
  std::string zone{};
  /// A state machine that throws halts only its own group, until `mend_group`. Otherwise
  /// it ends the process (`node_settings::on_fatal`).
  bool halt_failed_groups = false;

  CAF_RAFT_ALL_MEMBERS(groups, catalog, members, on_drop, placement, zone,
                       halt_failed_groups)
};

/// A group as the catalog lists it.
struct group_info {
  std::string name;
  /// Never used again, not even for a later group of the same name.
  group_id id;
  /// The nodes that have a member, in order: during a move, the old and the new.
  std::vector<server_id> nodes;
};

/// Creates a group on all its nodes, unless there is one of this name. Returns
/// the `group_info` in both cases.
struct create {
  /// From 1 to 255 bytes.
  std::string name;
  /// If empty, the catalog picks them. Otherwise the group stays on these nodes unless
  /// one is lost or retired.
  std::vector<server_id> nodes{};
};

/// Returns the handle of a group; `rejected` if there is none of this name. The handle
/// follows the group when it moves, and ends when it is removed.
struct open {
  std::string name;
};

/// Returns the `group_info` of all groups whose names begin with `prefix`, in the
/// order of their names.
struct list {
  std::string prefix{};
};

/// Removes a group for good. Each node stops its member and deletes its data as
/// soon as it learns of this. Returns the group's `group_info` without nodes; its
/// id is zero if there was no such group.
struct remove {
  std::string name;
};

// -- operations ---------------------------------------------------------------

// These fail with `update_pending` until a catalog of 0.2.0 has been upgraded.

/// Begins to move a group to these nodes, where it then stays, as after `create`. Without
/// nodes, it lets the catalog choose again. Returns the `group_info` before the move.
struct move_group {
  std::string name;
  std::vector<server_id> nodes{};
};

/// Begins to move all groups away from a node, which is then removed from the catalog.
struct retire_node {
  server_id id;
  /// Keeps the node after all.
  bool cancel = false;
};

/// Starts the members of a halted group again. Returns its `group_info`.
struct mend_group {
  std::string name;
  /// From now on the state machine does not get the command of this entry. All members
  /// that are up must have halted there, and voters that are down must be retired. None:
  /// they only try again.
  entry_id skip{};
};

/// Makes members replace their logs by snapshots until none needs a version of the state
/// machine below this one. `overview::oldest_version` tells when that is done.
struct drop_versions {
  uint64_t below = 1;
};

/// Returns the `overview`.
struct get_overview {};

// -- only at a node -----------------------------------------------------------

/// Replaces a group that has lost its majority for good by a new one, with all entries of
/// this node's member (docs/library/backups.md). Returns the evidence for what may be lost,
/// as text for the operator.
struct recover_here {
  std::string name;
  /// Only returns the evidence.
  bool dry_run = false;
};

/// For `watch_members`: a member has started on this node.
struct member_started {
  group_info group;
  /// `handle_in` (catalog_handle.hpp) gives it its type.
  std::shared_ptr<const void> handle{};

  CAF_RAFT_ALL_MEMBERS(group, handle)

  template <class Archive>
  friend void fields(Archive& ar, member_started& x) {
    ar(x.group);
  }
};

/// For `watch_members`: a member has ended on this node, and its state machine is gone.
struct member_ended {
  std::string name;
  group_id id;
};

} // namespace caf::raft::in_catalog

CAF_RAFT_BOUND_MEMBERS(caf::raft::in_catalog::options, 4)
CAF_RAFT_BOUND_MEMBERS(caf::raft::in_catalog::member_started, 1)
