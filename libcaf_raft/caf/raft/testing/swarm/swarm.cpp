#include "caf/raft/testing/swarm.hpp"

#include "caf/raft/testing/linearizability.hpp"
#include "caf/raft/testing/sent_once.hpp"
#include "caf/raft/testing/swarm/swarm_applications.hpp"
#include "caf/raft/testing/swarm/swarm_clients.hpp"
#include "caf/raft/testing/swarm/swarm_drains.hpp"
#include "caf/raft/testing/swarm/swarm_incidents.hpp"
#include "caf/raft/testing/swarm/swarm_machines.hpp"
#include "caf/raft/testing/swarm/swarm_priorities.hpp"
#include "caf/raft/testing/swarm/swarm_readmission.hpp"
#include "caf/raft/testing/swarm/swarm_reads.hpp"
#include "caf/raft/testing/swarm/swarm_recovery.hpp"
#include "caf/raft/testing/swarm/swarm_relocation.hpp"
#include "caf/raft/testing/swarm/swarm_sessions.hpp"
#include "caf/raft/testing/swarm/swarm_timers.hpp"
#include "caf/raft/testing/swarm/swarm_versions.hpp"
#include "caf/raft/testing/swarm_faults.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <memory>
#include <utility>

namespace caf::raft::testing {

namespace {

using std::chrono::seconds;

using service_list = std::vector<std::unique_ptr<swarm_service>>;

constexpr size_t max_check_steps = 1'000'000;

void check_history(const history& xs, swarm_report& report) {
  auto is_done = [](auto& x) {
    return x.result != op_result::unknown && x.result != op_result::failed;
  };
  report.operations += xs.size();
  report.done += std::count_if(xs.begin(), xs.end(), is_done);
  auto checked = check_linearizability(xs, max_check_steps);
  if (checked.result == verdict::undecided)
    ++report.undecided;
  if (checked.result == verdict::violated)
    throw swarm_failure(fmt::format("the history of key {} is not "
                                    "linearizable: {}",
                                    checked.key, checked.explanation));
}

/// Leaders must not send bytes again on the same connection. A few are needed:
/// the logs may differ, and a member whose disk was full gets the entries that
/// did not fit.
void demand_little_repetition(const sent_once& traffic) {
  auto again = traffic.bytes_sent_again();
  if (again > traffic.bytes_sent() / 50 + 300'000)
    throw swarm_failure(
      fmt::format("of {} bytes of entries and snapshots, leaders sent {} again",
                  traffic.bytes_sent(), again));
  // A member may be cut off in the middle of a snapshot.
  if (traffic.most_given_up() > 3)
    throw swarm_failure(fmt::format(
      "a member got the beginnings of {} snapshots, but no whole one",
      traffic.most_given_up()));
}

cluster_settings settings_of(const swarm_plan& plan,
                             const swarm_options& options,
                             swarm_applications& applications) {
  auto result = plan.cluster;
  result.application = applications.starter(std::move(result.application));
  if (plan.applications.two_releases)
    result.make_machine = [rng = std::make_shared<random_source>(plan.seed)] {
      auto is_later = (*rng)() % 2 == 0;
      return std::make_unique<sample_store>(
        is_later ? sample_store::release::later : sample_store::release::usual);
    };
  if (plan.applications.updated_library)
    result.make_first_machine = result.make_machine;
  // So that balance moves groups within a run. No priority holds longer.
  result.group.transfer_hold = 7 * result.group.election_timeout;
  result.events = options.events;
  result.log = options.log;
  return result;
}

swarm_report report_of(sim_cluster& sim, const swarm_faults& faults,
                       const service_list& services) {
  swarm_report result;
  result.trace_hash = sim.trace_hash();
  result.messages = sim.messages_handled();
  result.bytes_sent = sim.traffic().bytes_sent();
  result.bytes_sent_again = sim.traffic().bytes_sent_again();
  for (auto& x : services)
    x->report_to(result);
  result.faults = faults.count();
  for (size_t i = 0; i < fault_kinds; ++i)
    result.faults_by_kind[i] = faults.count(static_cast<fault_kind>(i));
  return result;
}

/// @param process Sends requests of the first group, too; may be null.
std::deque<swarm_clients> clients_of(sim_cluster& sim, const swarm_plan& plan,
                                     sim_remote* process) {
  std::deque<swarm_clients> result;
  for (auto group : sim.groups())
    result.emplace_back(sim, group, plan.workload);
  if (process != nullptr)
    result.front().send_from(*process);
  if (plan.services.reads)
    result.front().use_leases();
  return result;
}

/// Returns the services that the plan uses.
service_list services_of(sim_cluster& sim, const swarm_plan& plan,
                         swarm_applications& applications) {
  service_list result;
  if (plan.services.reads)
    result.push_back(
      std::make_unique<swarm_reads>(sim, plan, applications.remote()));
  if (plan.services.sessions)
    result.push_back(std::make_unique<swarm_sessions>(sim, applications, plan));
  if (plan.services.timers)
    result.push_back(std::make_unique<swarm_timers>(sim, plan.seed));
  if (plan.services.drains)
    result.push_back(std::make_unique<swarm_drains>(sim, plan.seed));
  return result;
}

/// Lets the faults happen, repairs them, and gives the cluster a moment to recover.
void run_faults(sim_cluster& sim, const swarm_plan& plan, timespan duration,
                swarm_faults& faults, swarm_versions& versions,
                const service_list& services) {
  faults.start();
  if (plan.quiet_between) {
    sim.run_for(duration / 2);
    faults.rest();
    versions.update_all();
    if (faults.can_recover())
      swarm_recovery{sim, faults.damaged()}.demand_leaders(faults.cut_off());
    faults.end_rest();
    versions.go_on();
    duration /= 2;
  }
  sim.run_for(duration);
  faults.stop();
  versions.update_all();
  if (faults.can_recover()) {
    swarm_recovery{sim, faults.damaged()}.demand_leaders();
    for (auto& x : services)
      x->faults_are_over();
  }
  sim.run_for(seconds(2));
}

/// Checks that leaderships go where drains and priorities send them.
void demand_chosen_leaders(sim_cluster& sim, const swarm_plan& plan,
                           const swarm_faults& faults,
                           std::deque<swarm_clients>& clients,
                           const service_list& services,
                           swarm_priorities& priorities) {
  if (!plan.services.drains && !plan.services.priorities)
    return;
  swarm_recovery{sim, faults.damaged()}.run(clients);
  for (auto& x : services)
    x->demand_leaders(faults.damaged());
  if (plan.services.priorities)
    priorities.demand_all(sim, faults.damaged());
}

/// Tries what the plan ends with, in a cluster that has recovered.
void run_ending(sim_cluster& sim, const swarm_plan& plan, swarm_faults& faults,
                swarm_machines& machines) {
  if (plan.ends_with_readmission)
    demand_readmission(sim, faults.damaged());
  if (plan.ends_with_move)
    demand_relocation(sim, faults.damaged());
  if (plan.applications.machines_on_disk)
    machines.demand_all(faults.damaged());
  else if (faults.damaged().empty())
    run_incident(sim, plan.ends_with);
}

/// Runs the plan in a cluster whose members are down.
swarm_report run_in(sim_cluster& sim, swarm_applications& applications,
                    swarm_machines& machines, swarm_priorities& priorities,
                    swarm_versions& versions, const swarm_plan& plan,
                    timespan duration) {
  auto begin = sim.now();
  auto clients = clients_of(sim, plan, applications.remote());
  swarm_faults faults{sim, plan.faults};
  if (plan.began_alone)
    sim.give_addresses(server_id{1}, {sim.address(server_id{1})});
  applications.begin(sim);
  auto services = services_of(sim, plan, applications);
  sim.start_all();
  for (auto& x : clients)
    x.start();
  for (auto& x : services)
    x->start();
  run_faults(sim, plan, duration, faults, versions, services);
  for (auto& x : services)
    x->stop();
  for (auto& x : clients)
    x.stop();
  auto can_recover = faults.can_recover();
  if (can_recover) {
    demand_chosen_leaders(sim, plan, faults, clients, services, priorities);
    swarm_recovery recovery{sim, faults.damaged()};
    recovery.run(clients);
    if (faults.damaged().empty())
      versions.demand_switch(faults.sound());
    for (auto& x : services)
      x->demand_all(faults.sound());
    applications.demand_all(faults.sound());
    recovery.demand_quick_answers(plan.faults.distance);
    run_ending(sim, plan, faults, machines);
  }
  demand_little_repetition(sim.traffic());
  auto result = report_of(sim, faults, services);
  result.passed = sim.now() - begin;
  result.priority_transfers = priorities.transfers();
  result.lost = can_recover ? 0 : 1;
  for (auto& x : clients)
    check_history(x.operations(), result);
  return result;
}

} // namespace

swarm_report run_swarm(const swarm_plan& plan, const swarm_options& options) {
  swarm_applications applications{plan.applications, plan.seed};
  if (plan.services.feeds)
    applications.add_feeds(plan.seed);
  swarm_machines machines;
  swarm_versions versions{plan.seed};
  auto cfg = settings_of(plan, options, applications);
  if (plan.applications.machines_on_disk)
    machines.add_to(cfg);
  swarm_priorities priorities;
  if (plan.services.priorities)
    priorities.add_to(cfg);
  // Last, since it wraps the machines of the others.
  if (plan.services.versions)
    versions.add_to(cfg, plan.applications.machines_on_disk);
  sim_cluster sim{std::move(cfg)};
  machines.begin(sim);
  versions.begin(sim);
  try {
    return run_in(sim, applications, machines, priorities, versions, plan,
                  options.duration);
  } catch (const std::exception& x) {
    sim.tell(run_failed{x.what()});
    throw;
  }
}

} // namespace caf::raft::testing
