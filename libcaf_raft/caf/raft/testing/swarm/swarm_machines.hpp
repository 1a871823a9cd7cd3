#pragma once

#include "caf/raft/testing/sim_cluster.hpp"

#include <map>
#include <memory>
#include <set>
#include <utility>

namespace caf::raft::testing {

/// Sample stores that describe their types, and keep their state on a disk of
/// their own. That disk is lost together with the member's directory.
class swarm_machines {
public:
  /// Lets the members of a cluster with these settings use the machines.
  void add_to(cluster_settings& cfg);

  /// Must be called before a member starts.
  void begin(sim_cluster& sim) {
    sim_ = &sim;
  }

  /// Starts a follower of a healthy cluster with a machine of other types, which
  /// must get nothing. Then takes its directory away, but not the disk of its
  /// machine: it must refuse to run, or get the state of the others.
  /// @param damaged Members that may never work again.
  /// @throws swarm_failure
  void demand_all(const std::set<server_id>& damaged);

private:
  struct disk;
  class machine;

  std::unique_ptr<state_machine> make(server_id member, group_id group);
  server_id member_to_lose(const std::set<server_id>& damaged) const;
  void demand_refusal_of_types(server_id member);
  void demand_state_of_others(server_id member);
  void write();
  bool has_state_of_leader(server_id member);

  sim_cluster* sim_ = nullptr;
  std::map<std::pair<server_id, group_id>, std::shared_ptr<disk>> disks_;
  bool has_other_types_ = false;
  bool keeps_disks_ = false;
};

} // namespace caf::raft::testing
