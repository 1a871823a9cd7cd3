#pragma once

#include "caf/raft/testing/swarm.hpp"

#include <set>
#include <vector>

namespace caf::raft::testing {

/// Uses one service of the library during a swarm run, and checks it. It is created
/// before any member starts. A run calls these functions in this order; those that
/// check throw `swarm_failure` or `invariant_violated`.
class swarm_service {
public:
  virtual ~swarm_service() = default;

  /// The members have started, and the faults begin.
  virtual void start() {
    // nop
  }

  /// The faults have ended, and each group has a leader. Like the two checks below,
  /// this is left out if the cluster has lost too many disks to recover.
  virtual void faults_are_over() {
    // nop
  }

  /// Begins nothing new from now on.
  virtual void stop() = 0;

  /// Checks which members lead, before other checks choose their own leaders.
  /// @param damaged Members that may never work again.
  virtual void demand_leaders(const std::set<server_id>& /* damaged */) {
    // nop
  }

  /// Checks that the service works in the cluster that has recovered.
  /// @param members Those that are up and belong to the group.
  virtual void demand_all(const std::vector<server_id>& /* members */) {
    // nop
  }

  /// Adds its counts to the report.
  virtual void report_to(swarm_report&) const {
    // nop
  }
};

} // namespace caf::raft::testing
