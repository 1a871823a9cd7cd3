#pragma once

#include "caf/raft/settings.hpp"
#include "caf/raft/types.hpp"

#include <functional>
#include <vector>

// Groups that have names, and come and go while the nodes run (docs/library/groups.md).
// These are the messages of the handle that `node::spawn_catalog` returns. All are
// linearizable, and fail with `no_leader` without a majority of the nodes.

namespace caf::raft::in_catalog {

/// The group that replicates the catalog. On a node that has it, all larger ids
/// belong to the groups in the catalog.
inline constexpr group_id own_group{1'000'000'000'000};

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
  std::function<void(group_id)> on_drop{};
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
  /// If empty, the catalog picks the nodes that have the fewest groups.
  std::vector<server_id> nodes{};
};

/// Returns the handle of this node's member of a group. It is `rejected` if there
/// is no such group, or if this node has no member of it. A `change` at that handle
/// moves the group to other nodes.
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

} // namespace caf::raft::in_catalog
