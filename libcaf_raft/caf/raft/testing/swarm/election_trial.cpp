#include "caf/raft/testing/election_trial.hpp"

#include "caf/raft/testing/sim_cluster.hpp"

#include <fmt/format.h>

namespace caf::raft::testing {

namespace {

constexpr size_t servers = 5;
constexpr server_id dead{servers};
constexpr group_id group{1};
constexpr term_t term{1};

/// Network and disks take no time until the election starts.
cluster_settings settings_of(const election_trial& trial) {
  cluster_settings result;
  result.members = servers;
  result.seed = trial.seed;
  result.group.election_timeout = trial.timeout;
  result.group.election_jitter = trial.jitter;
  result.group.heartbeat_interval = trial.timeout / 2;
  result.group.pre_vote = trial.pre_vote;
  result.network.min_latency = timespan::zero();
  result.network.max_latency = timespan::zero();
  result.min_sync = timespan::zero();
  result.max_sync = timespan::zero();
  return result;
}

entries log_of(size_t length) {
  entries result;
  for (size_t i = 1; i <= length; ++i)
    result.push_back(entry::make(index_t{i}, term, entry_kind::command,
                                 as_bytes(fmt::format("put k{} v", i))));
  return result;
}

} // namespace

timespan downtime(const election_trial& trial, const broadcast_time& times) {
  sim_cluster sim{settings_of(trial)};
  // Logs have 1 to 5 entries. Of the four servers left, only the two with the
  // longest logs can get three votes.
  for (auto id : sim.ids())
    sim.disk(id).put(group, {term, dead}, log_of(id.value));
  sim.rules().assume_committed(sim.disk(dead), group, index_t{1});
  auto since_heartbeat = timespan{static_cast<timespan::rep>(
    sim.rng()() % static_cast<uint64_t>((trial.timeout / 2).count()))};
  // A server that starts waits as if it had just heard from a leader. Reading
  // the log and connecting must take no time, so that all begin to wait at the
  // same moment.
  for (auto id : sim.ids())
    if (id != dead)
      sim.start(id);
  sim.settle();
  sim.network().conditions().min_latency = times.min_latency;
  sim.network().conditions().max_latency = times.max_latency;
  sim.set_sync_time(times.min_sync, times.max_sync);
  auto start = sim.now();
  sim.run_until([&] { return bool{sim.leader()}; },
                trial.limit + since_heartbeat);
  return sim.now() - start - since_heartbeat;
}

} // namespace caf::raft::testing
