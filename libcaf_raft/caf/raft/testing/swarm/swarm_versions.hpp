#pragma once

#include "caf/raft/testing/sim_cluster.hpp"

#include <map>
#include <memory>
#include <tuple>
#include <vector>

namespace caf::raft::testing {

/// Updates the members one by one to a program whose state machine also has a
/// version 2, in the first group. Some stay behind, come back old, or join old.
///
/// The machine keeps a digest of all that it was given, which each version
/// computes in its own way. Members must have the same one after each step.
class swarm_versions {
public:
  explicit swarm_versions(uint64_t seed) : rng_(~seed) {
    // nop
  }

  /// Wraps the machines of a cluster with these settings.
  void add_to(cluster_settings& cfg, bool are_on_disk);

  /// Must be called before a member starts. This and the following functions do
  /// nothing without `add_to`.
  void begin(sim_cluster& sim);

  /// Updates all members, and replaces no program by an old one until `go_on`.
  void update_all();

  void go_on() {
    rests_ = false;
  }

  /// Waits until these members of a healthy cluster run version 2.
  /// @throws swarm_failure
  void demand_switch(const std::vector<server_id>& members);

private:
  struct state;
  class machine;

  /// The newest version of a member's program.
  struct program {
    uint64_t running = 1;
    uint64_t at_next_start = 1;
    bool was_updated = false;
    std::shared_ptr<state> content{};
  };

  std::unique_ptr<state_machine> wrap(server_id member,
                                      std::unique_ptr<state_machine> inner);
  void replace_next();
  void install(server_id member, uint64_t newest);
  void check_step(server_id member, index_t index, const state& x);
  void check_switch(server_id member);

  random_source rng_;
  sim_cluster* sim_ = nullptr;
  bool is_used_ = false;
  bool are_on_disk_ = false;
  bool has_old_libraries_ = false;
  bool rests_ = false;
  /// It is only updated by `update_all`.
  server_id laggard_;
  std::vector<server_id> initial_;
  std::map<server_id, program> programs_;
  /// The index, the version and the digest after each number of steps.
  std::map<uint64_t, std::tuple<index_t, uint64_t, uint64_t>> steps_;
};

} // namespace caf::raft::testing
