#pragma once

#include "caf/raft/testing/sim_cluster.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>

namespace caf::raft::testing {

/// Gives members priorities to lead: some have none, and some have equal ones.
/// Must outlive the cluster.
class swarm_priorities {
public:
  /// Lets the members of a cluster with these settings have priorities.
  void add_to(cluster_settings& cfg);

  /// Checks that in each group a voter with the highest priority comes to lead
  /// after few transfers, and that it stays. Then restarts the members without
  /// priorities, since later checks choose their own leaders.
  /// @param damaged Members that may never work again.
  /// @pre The cluster has recovered.
  /// @throws swarm_failure
  void demand_all(sim_cluster& sim, const std::set<server_id>& damaged);

  /// How many transfers leaders have begun for a higher priority.
  size_t transfers() const {
    return transfers_;
  }

private:
  void demand_preferred_leaders(sim_cluster& sim);
  bool preferred_leads(sim_cluster& sim, group_id group);

  /// As of the last start of each member.
  std::map<server_id, unsigned> priorities_;
  timespan hold_{};
  size_t transfers_ = 0;
  bool is_over_ = false;
};

} // namespace caf::raft::testing
