#pragma once

#include "caf/raft/testing/sim_cluster.hpp"
#include "caf/raft/testing/swarm/swarm_service.hpp"
#include "caf/raft/testing/swarm_plan.hpp"

#include <map>
#include <string>

namespace caf::raft::testing {

class sim_remote;

/// Enables leases, unless clocks jump: that breaks their premise.
void plan_leases(swarm_plan& plan);

/// Reads the first group with every `read_as::mode`, and checks each answer against
/// its demand and its stamp.
class swarm_reads : public swarm_service {
public:
  /// In some runs, gives one member a shorter lease or none.
  /// @param remote A process that is no member; may be null.
  swarm_reads(sim_cluster& sim, const swarm_plan& plan, sim_remote* remote);

  void start() override;

  void stop() override {
    is_running_ = false;
  }

  void report_to(swarm_report& to) const override {
    to.reads = counts_;
  }

private:
  struct read {
    read_as::mode mode;
    time_point sent;
    /// The newest command that any member had applied by then.
    index_t newest;
  };

  void read_next();
  server_id draw_member();
  read_as::mode draw_mode(index_t newest);
  index_t note_newest();
  std::string flaw_of(const read& asked, const outcome& x) const;

  sim_cluster& sim_;
  const swarm_plan& plan_;
  sim_remote* remote_;
  random_source rng_;
  bool is_running_ = false;
  /// By each of these times, some member had applied that command.
  std::map<time_point, index_t> applied_{{time_point::min(), index_t{}}};
  read_counts counts_{};
};

} // namespace caf::raft::testing
