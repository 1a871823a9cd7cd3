#pragma once

#include "caf/raft/testing/sim_cluster.hpp"
#include "caf/raft/testing/swarm/swarm_service.hpp"

#include <cstdint>

namespace caf::raft::testing {

/// Lets nodes begin and end drains at random, while other faults happen.
class swarm_drains : public swarm_service {
public:
  swarm_drains(sim_cluster& sim, uint64_t seed);

  void start() override;

  /// Ends all drains.
  void stop() override;

  /// Checks that the leader of the first group can be drained, unless it is the only
  /// voter of a group, or a disk is damaged.
  void demand_leaders(const std::set<server_id>& damaged) override;

private:
  void drain_one();

  sim_cluster& sim_;
  random_source rng_;
  bool is_running_ = false;
};

} // namespace caf::raft::testing
