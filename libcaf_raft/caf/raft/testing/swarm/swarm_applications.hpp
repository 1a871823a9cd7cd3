#pragma once

#include "caf/raft/testing/sim_cluster.hpp"
#include "caf/raft/testing/sim_remote.hpp"
#include "caf/raft/testing/swarm/swarm_feeds.hpp"
#include "caf/raft/testing/swarm_plan.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

namespace caf::raft::testing {

/// What applications do with group 1 of a simulated cluster, beside its state
/// machine. The invariants check what they get.
///
/// Must outlive the cluster.
class swarm_applications {
public:
  struct observations {
    /// The last entry that the subscriber of each member knows of. Kept when
    /// the member restarts, as by an application that stores it together with
    /// what it has done.
    std::map<server_id, index_t> places;
    /// The last command that any subscriber has got.
    index_t newest;
    size_t compactions = 0;
    /// Who worked last, and how many steps all leaders have taken.
    server_id worker;
    size_t steps = 0;
    /// The members whose last status explains no error.
    std::set<server_id> without_error;
  };

  /// @param seed For what happens outside of the cluster.
  swarm_applications(const application_plan& plan, uint64_t seed);

  /// Adds a process that follows the group. Call this first.
  const swarm_feeds& add_feeds(uint64_t seed) {
    feeds_ = std::make_unique<swarm_feeds>(seed);
    return *feeds_;
  }

  /// Starts the applications in the process of a member: for
  /// `cluster_settings::application`.
  /// @param others Starts further applications; may be null.
  application_start starter(application_start others = nullptr);

  /// Starts the others. Call this before any member is started.
  void begin(sim_cluster& sim);

  /// Calls `f`, too, at each later start of a member.
  void at_each_start(std::function<void(const group_actor&)> f) {
    at_start_ = std::move(f);
  }

  /// The process that is no member; null if the plan has none.
  sim_remote* remote() {
    return remote_.get();
  }

  const observations& seen() const {
    return seen_;
  }

  /// Checks that all applications work again.
  /// @param members Those that are up and belong to the group.
  /// @pre The cluster has recovered.
  /// @throws swarm_failure, invariant_violated
  void demand_all(const std::vector<server_id>& members);

private:
  struct parts;

  void begin_at(server_id member, const group_actor& group, parts& to);
  actor work(actor_system& sys, server_id member, term_t term);
  void ask_for_status();
  void on_status(server_id member, const status& report);

  application_plan plan_;
  std::unique_ptr<sim_remote> remote_;
  application_start publish_;
  std::function<void(const group_actor&)> at_start_;
  std::unique_ptr<swarm_feeds> feeds_;
  sim_cluster* sim_ = nullptr;
  observations seen_;
};

} // namespace caf::raft::testing
