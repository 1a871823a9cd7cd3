#pragma once

#include "caf/raft/catalog/catalog_messages.hpp"
#include "caf/raft/catalog/relay.hpp"
#include "caf/raft/running_groups.hpp"
#include "caf/raft/server/server_setup.hpp"

namespace caf::raft::in_catalog {

/// How to start a member; see `group_settings`.
struct member_order {
  group_info group;
  settings cfg;
  std::shared_ptr<void> use;
  configuration_ptr initial;
  catalog_setup setup;
};

struct started {
  server_actor member;
  /// A `group_of` that ends with the member.
  published_group front;
  /// The handle that its state machine must not wait for; may be null.
  std::shared_ptr<detail::handle_id> own_handle{};
};

/// The parts of a node that its catalog actor uses.
struct host {
  options cfg;
  /// `node_runtime::actors`, with the log of the node.
  server_setup actors;
  /// The groups that have data in the directory.
  std::set<group_id> stored;
  detail::catalog_types types;
  detail::catalog_factory make;
  /// Gets the actor and its overviews.
  std::shared_ptr<running_groups> running;
  /// Ends with the actor.
  relay others;
  /// Calls `make`, `start`, `forget` and `mark_drop`. Ends with the actor, too.
  caller_actor caller;
  std::function<result_of<started>(const member_order&)> start{};
  /// Called when a member has ended, before its data is deleted.
  std::function<void(group_id, bool keeps_data)> forget{};
  /// Returns what to hold while code of the application runs: the end of the node waits for
  /// that. Null once the node stops.
  std::function<std::shared_ptr<void>()> enter{};
  /// Returns what to hold while a port is open: `node::stop` waits for that. May be empty.
  std::function<std::shared_ptr<void>()> hold_open{};
  /// Durably notes that the deletion of a group's data has begun, or has ended. May throw.
  std::function<void(group_id, bool has_begun)> mark_drop{};
  /// The groups whose deletion an earlier process has not finished.
  std::set<group_id> half_dropped{};
};

result_of<done> check_options(const options& cfg);

/// Spawns a `host::caller`. It may block.
caller_actor spawn_caller(actor_system& sys, placement where);

/// Spawns the actor that answers the messages of catalog.hpp, and runs the members of
/// this node that the catalog lists.
/// @param own This node's member of `own_group`. The actor lives as long as it.
actor spawn_catalog_actor(actor_system& sys, placement where,
                          const group_of<table>& own, const host& node);

} // namespace caf::raft::in_catalog
