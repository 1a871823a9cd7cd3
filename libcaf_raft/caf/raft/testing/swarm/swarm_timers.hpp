#pragma once

#include "caf/raft/data/operation.hpp"
#include "caf/raft/testing/sim_cluster.hpp"
#include "caf/raft/testing/swarm/swarm_service.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

namespace caf::raft::testing {

/// Sets and cancels timers in the sample store of group 1, some of them for clients
/// that come and go. Follows the applied commands with a model of its own: no timer
/// fires early, twice, after it was cancelled, or while its client is there.
class swarm_timers : public swarm_service {
public:
  swarm_timers(sim_cluster& sim, uint64_t seed);

  ~swarm_timers() override;

  void start() override;

  /// From now on, no timer may be late by more than an election timeout.
  void faults_are_over() override;

  void stop() override;

  /// Checks that a timer fires and that a silent client is noticed. Leaves no timer.
  void demand_all(const std::vector<server_id>&) override;

  void report_to(swarm_report& to) const override {
    to.timers_by_time = fired_by_time_;
    to.timers_for_clients = fired_for_clients_;
  }

private:
  struct timer {
    index_t version;
    wall_time due;
    as_client::session_id client;
  };

  struct client {
    /// The session lasts at least until then, unless it is closed.
    wall_time stays_until{};
    /// The last entry at which it was open, and the first that says it is gone.
    index_t renewed{};
    index_t noticed{};
  };

  using handler = sim_cluster::outcome_handler;

  void act();
  void use_session();
  void note_renewal(as_client::session_id id, wall_time before, index_t at);
  void on_command(const entry_info& entry, bytes_view command);
  void on_fired(const entry_info& entry, const timer& x);
  void check_lateness();
  void probe(server_id leader, term_t term, int times,
             const std::function<void()>& then);
  void demand_fired(wall_time due, as_client::session_id client);
  outcome complete(request_kind kind, const bytes& payload);
  void send(request_kind kind, bytes payload, const handler& f);
  void later(timespan delay, const std::function<void()>& f);

  sim_cluster& sim_;
  random_source rng_;
  bool is_active_ = false;
  /// The last command that any member has applied.
  entry_info newest_;
  std::map<std::string, timer> timers_;
  std::map<as_client::session_id, client> clients_;
  /// The session of the client that lives; none between two of them.
  as_client::session_id present_;
  size_t fired_by_time_ = 0;
  size_t fired_for_clients_ = 0;
};

} // namespace caf::raft::testing
