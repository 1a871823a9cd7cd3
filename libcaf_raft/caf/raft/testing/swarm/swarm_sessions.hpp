#pragma once

#include "caf/raft/testing/sim_cluster.hpp"
#include "caf/raft/testing/swarm/swarm_applications.hpp"
#include "caf/raft/testing/swarm/swarm_service.hpp"

#include <memory>
#include <vector>

namespace caf::raft::testing {

/// Clients in every process that send commands in sessions, with the code of the
/// typed handle. They repeat each other's commands and ask for their fate. Checks
/// against what the state machines get:
///
/// - no command is applied at two indexes;
/// - a command that is reported as applied was, at that index and with that
///   answer;
/// - one that is reported as "never" is not applied, before or afterwards;
/// - a command in doubt has an id, and the group knows it while its session lives.
///
/// Does nothing unless the plan has `services.sessions`.
class swarm_sessions : public swarm_service {
public:
  /// Construct it after `applications.begin`.
  swarm_sessions(sim_cluster& sim, swarm_applications& applications,
                 const swarm_plan& plan);

  ~swarm_sessions() override;

  swarm_sessions(const swarm_sessions&) = delete;
  swarm_sessions& operator=(const swarm_sessions&) = delete;

  /// The clients close their sessions, and begin nothing new.
  void stop() override;

  /// Settles what is still in doubt, and repeats a command at every member.
  void demand_all(const std::vector<server_id>& members) override;

  void report_to(swarm_report& to) const override;

private:
  struct book;
  class user;

  outcome insist(server_id at, const bytes& payload);

  /// Shared with the clients, which may outlive this object.
  std::shared_ptr<book> book_;
};

} // namespace caf::raft::testing
