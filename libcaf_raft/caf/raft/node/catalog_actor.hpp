#pragma once

#include "caf/raft/cluster/catalog_table.hpp"
#include "caf/raft/group.hpp"
#include "caf/raft/node/node_runtime.hpp"

CAF_RAFT_REGISTER_FROM(raft::detail::actor_messages::end,
                       caf::raft::in_catalog::table)

namespace caf::raft::in_catalog {

/// A member, and the answer to `open` for it.
struct started {
  group_actor member;
  caf::message handle;
};

/// The parts of a node that its catalog actor uses.
struct host {
  options cfg;
  /// `node_runtime::actors`
  server_setup actors;
  /// The groups that have data in the directory.
  std::set<group_id> stored;
  /// Adds the id, the settings and a state machine, and starts a member.
  std::function<result_of<started>(group_info, group_settings)> start{};
  /// Called when a member has ended, before its data is deleted.
  std::function<void(group_id)> forget{};
};

/// Spawns the actor that answers the messages of catalog.hpp, and runs the members of
/// this node that the catalog lists. It may block.
/// @param own This node's member of `own_group`. The actor lives as long as it.
actor spawn_catalog_actor(actor_system& sys, placement where,
                          const group_of<table>& own, const host& node);

} // namespace caf::raft::in_catalog
