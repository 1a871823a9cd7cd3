#include "caf/raft/testing/swarm/swarm_priorities.hpp"

#include "caf/raft/testing/swarm.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <string_view>
#include <utility>

namespace caf::raft::testing {

void swarm_priorities::add_to(cluster_settings& cfg) {
  random_source rng{cfg.seed ^ 0x7072696f72697479};
  hold_ = cfg.group.election_timeout * static_cast<int64_t>(rng() % 8);
  cfg.change_settings = [this, bits = rng()](server_id id, sim_release,
                                             settings& xs) {
    xs.priority = is_over_ ? 0 : (bits >> (2 * id.value % 64)) % 4;
    xs.transfer_hold = hold_;
    priorities_[id] = xs.priority;
  };
  cfg.log = [this, log = std::move(cfg.log)](log_level level,
                                             std::string_view line) {
    if (line.find("has a higher priority") != std::string_view::npos)
      ++transfers_;
    if (log)
      log(level, line);
  };
}

void swarm_priorities::demand_all(sim_cluster& sim,
                                  const std::set<server_id>& damaged) {
  // A change of the members may wait for these forever.
  if (damaged.empty())
    demand_preferred_leaders(sim);
  is_over_ = true;
  for (auto id : sim.ids())
    if (priorities_[id] > 0 && sim.is_up(id)) {
      sim.crash(id, crash_kind::process);
      sim.start(id);
    }
}

void swarm_priorities::demand_preferred_leaders(sim_cluster& sim) {
  sim.tell(remark{"the members with the highest priority must lead"});
  timespan timeout{};
  for (auto id : sim.ids())
    timeout = std::max(timeout, sim.settings_of(id).election_timeout);
  // At worst, each higher priority leads in turn, after the longest patience.
  constexpr auto most_steps = 3;
  auto limit = sim.now() + most_steps * (hold_ + 330 * timeout);
  auto before = transfers_;
  for (auto group : sim.groups())
    while (!preferred_leads(sim, group)) {
      if (sim.now() > limit)
        throw swarm_failure(fmt::format(
          "in a healthy cluster, no voter with the highest priority comes to "
          "lead group {}; member {} leads",
          group.value, sim.leader(group).value));
      sim.run_for(timeout);
    }
  auto needed = transfers_ - before;
  // Some fail on slow links.
  if (needed > sim.groups().size() * 3 * most_steps)
    throw swarm_failure(fmt::format(
      "in a healthy cluster, priorities took {} transfers", needed));
  // An election for another reason, which ends this check, may need a transfer.
  auto all_lead = [&] {
    return std::ranges::all_of(sim.groups(), [&](group_id group) {
      return preferred_leads(sim, group);
    });
  };
  before = transfers_;
  auto end = sim.now() + hold_ + 11 * timeout;
  while (sim.now() < end && all_lead()) {
    sim.run_for(sim.usual_settings().election_timeout);
    if (transfers_ > before)
      throw swarm_failure("a leader with the highest priority gives way");
  }
}

bool swarm_priorities::preferred_leads(sim_cluster& sim, group_id group) {
  auto leader = sim.leader(group);
  if (!leader)
    return false;
  auto members = newest_members(sim.disk(leader), group).value;
  return std::ranges::none_of(members->voters, [&](server_id id) {
    return priorities_[id] > priorities_[leader];
  });
}

} // namespace caf::raft::testing
