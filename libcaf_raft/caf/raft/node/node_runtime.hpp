#pragma once

#include "caf/raft/interfaces/actors.hpp"
#include "caf/raft/log.hpp"
#include "caf/raft/net/transport.hpp"
#include "caf/raft/node/log_actor.hpp"
#include "caf/raft/server/applier_actor.hpp"
#include "caf/raft/settings.hpp"
#include "caf/raft/storage/log_store.hpp"
#include "caf/raft/storage/snapshot_store.hpp"

#include <functional>
#include <memory>
#include <random>
#include <string>
#include <vector>

namespace caf::raft {

/// Where the actors of a node run. The simulation schedules all of them.
struct placements {
  /// Servers, roles, peers, connections, and appliers of quick state machines.
  placement front = placement::scheduled;
  placement log = placement::scheduled;
  placement log_reader = placement::scheduled;
  placement applier = placement::scheduled;
  placement snapshotter = placement::scheduled;
};

/// What a node needs besides its stores and its transport.
struct node_runtime_settings {
  /// Addresses of the initial members, in order of their ids.
  std::vector<std::string> initial_members;
  /// The address at which other nodes reach this one.
  std::string address;
  /// Whether a member without a cluster joins a running one instead of
  /// bootstrapping a new one.
  bool join = false;
  /// How long the bootstrap member listens before it creates a cluster: see
  /// `bootstrap_guard::listening_time`.
  timespan bootstrap_wait = usual_bootstrap_wait;
  /// Whether other nodes can connect before the transport sends `listening`.
  bool is_listening = true;
  /// If set, the only cluster that this node may belong to.
  cluster_id expected_cluster;
  uint64_t seed = 0;
  placements where;
  logger log;
  fatal_handler fatal;
  /// Called after this member was removed from a group and has ended there.
  std::function<void(group_id)> removed;
  /// Returns the present certificate; null if there is none.
  std::function<certificate_status()> certificate;
  /// Returns `symptoms::list_problem` for these members; may be null.
  std::function<std::string(const configuration&)> list_problem;
};

/// Settings of this node's member of one group.
struct group_settings {
  group_id group{1};
  settings cfg;
  std::unique_ptr<state_machine> machine;
  /// Released when the state machine was destroyed; may be null.
  std::shared_ptr<void> machine_use{};
  /// If set, called on the thread of the state machine before anything else.
  std::function<void()> on_machine_thread{};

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
  node_runtime(actor_system& sys, std::shared_ptr<storage::log_store> store,
               std::shared_ptr<storage::snapshot_store> snapshots,
               std::shared_ptr<transport> net, node_runtime_settings cfg);

  /// Spawns this node's member of a group.
  server_actor add_group(group_settings cfg);

  /// Stops listening, closes all connections and ends the actors.
  /// @param reply_to Gets `stopped` when everything that the groups have written
  ///                 is durable.
  /// @pre The groups have ended, or are given up.
  void stop(const stop_listener& reply_to);

  const log_actor& log() const {
    return log_;
  }

  const log_reader_actor& log_reader() const {
    return reader_;
  }

  const snapshotter_actor& snapshotter() const {
    return snapshotter_;
  }

  const node_actor& node() const {
    return node_;
  }

private:
  actor_system& sys_;
  std::shared_ptr<storage::log_store> store_;
  std::shared_ptr<transport> net_;
  node_runtime_settings cfg_;
  std::mt19937_64 rng_;
  log_actor log_;
  log_reader_actor reader_;
  snapshotter_actor snapshotter_;
  node_actor node_;
};

} // namespace caf::raft
