#include "caf/raft/testing/machine_trial.hpp"

#include "caf/raft/testing/same_everywhere.hpp"
#include "caf/raft/testing/sim/machine_clock.hpp"
#include "caf/raft/testing/swarm_faults.hpp"

#include <chrono>
#include <utility>
#include <vector>

namespace caf::raft::testing {

namespace {

/// The faults of a seed without those that lose or damage directories: together
/// with changes of the members, they can leave a cluster without a majority.
fault_plan survivable_faults(uint64_t seed) {
  auto result = draw_plan(seed).faults;
  std::erase_if(result.kinds, [](fault_kind x) {
    return x == fault_kind::rot || x == fault_kind::wipe;
  });
  return result;
}

} // namespace

machine_trial<bytes>
try_commands(const cluster_settings& cfg, const std::function<bytes()>& next,
             const bytes& query,
             const std::function<void(const bytes&, const bytes&)>& answered) {
  constexpr group_id group{1};
  machine_trial<bytes> result;
  auto probed = cfg;
  probed.probe.compares_states = true;
  sim_cluster sim{std::move(probed)};
  swarm_faults faults{sim, survivable_faults(cfg.seed)};
  auto submit_to = [&](server_id id) {
    simulated_time shown{sim.now(), sim.wall_clock()};
    auto command = next();
    auto note = [&, command](const outcome& x) {
      result.done += x.code == errc::none ? 1 : 0;
      result.unknown += x.code == errc::outcome_unknown ? 1 : 0;
      if (answered && x.code == errc::none)
        answered(command, x.answer);
    };
    sim.submit(id, group, request_kind::command, std::move(command),
               std::chrono::seconds(1), note);
  };
  auto queries = cfg.probe.queries;
  queries.insert(queries.begin(), query);
  size_t asked = 0;
  // As in production, each query runs at a single member.
  auto ask_one = [&] {
    auto ids = sim.ids();
    auto id = ids[sim.rng()() % ids.size()];
    if (sim.is_up(id))
      sim.submit(id, group, request_kind::query,
                 queries[asked++ % queries.size()], std::chrono::seconds(1),
                 [](const outcome&) { /* nop */ });
  };
  sim.start_all();
  faults.start();
  for (auto i = 0; i < 200; ++i) {
    ask_one();
    for (auto id : sim.ids())
      if (sim.is_up(id))
        submit_to(id);
    sim.run_for(std::chrono::milliseconds(100));
  }
  faults.stop();
  // The cluster recovers, and all requests are answered.
  sim.run_for(std::chrono::seconds(20));
  result.faults = faults.count();
  result.answer = same_everywhere(sim, group, query, faults.sound());
  return result;
}

} // namespace caf::raft::testing
