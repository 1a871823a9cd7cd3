#pragma once

#include "caf/raft/testing/sim_cluster.hpp"

#include <cstdint>

namespace caf::raft::testing {

/// Lets nodes begin and end drains at random, while other faults happen.
class swarm_drains {
public:
  swarm_drains(sim_cluster& sim, uint64_t seed);

  void start();

  /// Ends all drains.
  void stop();

  /// Checks that the leader of the first group can be drained, unless it is the only
  /// voter of a group.
  /// @pre The cluster has recovered, and no disk is damaged.
  /// @throws swarm_failure
  void demand_all();

private:
  void drain_one();

  sim_cluster& sim_;
  random_source rng_;
  bool is_running_ = false;
};

} // namespace caf::raft::testing
