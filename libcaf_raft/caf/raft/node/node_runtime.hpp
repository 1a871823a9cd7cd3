#pragma once

#include "caf/raft/interfaces/actors.hpp"
#include "caf/raft/node/node_actor.hpp"
#include "caf/raft/node_settings.hpp"
#include "caf/raft/server/server_setup.hpp"
#include "caf/raft/settings.hpp"
#include "caf/raft/storage/log_store.hpp"
#include "caf/raft/storage/snapshot_store.hpp"

#include <functional>
#include <memory>
#include <random>
#include <string>
#include <vector>

namespace caf::raft {

/// The settings of a node besides its stores.
struct node_runtime_settings {
  /// The runtime adds the identity and the log actor, extends `bootstrap_wait`
  /// (`bootstrap_guard::listening_time`), and draws all seeds from this one.
  /// Servers, roles and the appliers of quick state machines run at its `place`,
  /// too.
  node_setup node;
  /// The part of their setup that all servers share. The caller sets only its
  /// callbacks and `run`.
  server_setup server;
  /// Where actors run that may block: the log, its reader, the snapshotter, and
  /// all other appliers.
  placement blocking_place = placement::scheduled;
  /// As in `node_settings`.
  unsigned group_threads = 0;
  unsigned machine_threads = 0;
};

/// Copies the settings that say how a node gets into its cluster.
void take_bootstrap_settings(node_setup& to, const node_settings& from);

/// Settings of this node's member of one group.
struct group_settings {
  group_id group{1};
  settings cfg{};
  std::unique_ptr<state_machine> machine{};
  /// Released when the state machine was destroyed; may be null.
  std::shared_ptr<void> machine_use{};
  /// If set, called on the thread of the state machine before anything else.
  std::function<void()> on_machine_thread{};
  /// The members with which the group begins; null for those of the cluster. It is
  /// stored with the first term, and must be the same at all members. A node that
  /// it does not name waits until it is added.
  configuration_ptr initial{};
  catalog_setup from_catalog{};

  /// Returns the description of the machine's types, if they are checked.
  std::string types() const {
    return cfg.check_types ? machine->describe_types() : std::string{};
  }
};

/// The actors of one node, over any store and any transport. Both the real and
/// the simulated node are built on it.
class node_runtime {
public:
  /// Spawns the log, the log reader, the snapshotter and the node actor, which
  /// starts to connect to its peers. The caller makes the transport listen.
  node_runtime(actor_system& sys,
               const std::shared_ptr<storage::log_store>& store,
               std::shared_ptr<storage::snapshot_store> snapshots,
               node_runtime_settings cfg);

  /// Returns whether `add_group` would start a thread.
  bool needs_thread_for(const group_settings& x) const;

  /// Spawns this node's member of a group.
  server_actor add_group(group_settings cfg);

  /// Stops listening, closes all connections and ends the actors.
  /// @param reply_to Gets `stopped` when everything that the groups have written
  ///                 is durable.
  /// @pre The groups have ended, or are given up.
  void stop(const stop_listener& reply_to);

  /// Has the handles of the log, its reader, the snapshotter and the node actor.
  const server_setup& actors() const {
    return cfg_.server;
  }

  /// Returns a random number from the seed of the node.
  uint64_t draw() {
    return rng_();
  }

private:
  actor_system& sys_;
  node_runtime_settings cfg_;
  std::mt19937_64 rng_{cfg_.node.seed};
  /// That of the group that was added last.
  election_limit newest_limit_;
  /// The threads that have started, the one that was used last at the end.
  std::vector<detail::site> group_threads_;
  std::vector<detail::site> machine_threads_;
};

} // namespace caf::raft
