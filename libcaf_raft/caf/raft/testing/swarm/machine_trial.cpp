#include "caf/raft/testing/machine_trial.hpp"

#include "caf/raft/testing/same_everywhere.hpp"
#include "caf/raft/testing/sim/machine_clock.hpp"
#include "caf/raft/testing/swarm_faults.hpp"

#include <chrono>
#include <map>
#include <memory>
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

/// Sends a query to all members that are up, and compares the answers and states of those that
/// answer at the same entry. A difference may be gone by the end, as if items expire.
void compare_meanwhile(sim_cluster& sim, group_id group, const bytes& query) {
  auto firsts
    = std::make_shared<std::map<index_t, std::pair<server_id, bytes>>>();
  for (auto id : sim.ids()) {
    auto compare = [&sim, group, query, firsts, id](const outcome& x) {
      if (x.code != errc::none)
        return;
      auto& [first, answer]
        = firsts->try_emplace(x.entry.index, id, x.answer).first->second;
      if (answer != x.answer)
        sim.rules().on_difference(group, query, first, answer, id, x.answer);
      else
        sim.rules().compare_states(group, first, id);
    };
    if (sim.is_up(id))
      sim.submit(id, group, request_kind::query, query, std::chrono::seconds(1),
                 compare);
  }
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
    if (i % 10 == 9) {
      compare_meanwhile(sim, group, query);
      sim.run_for(std::chrono::milliseconds(50));
    }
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
