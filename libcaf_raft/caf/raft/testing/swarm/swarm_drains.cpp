#include "caf/raft/testing/swarm/swarm_drains.hpp"

#include "caf/raft/testing/swarm.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <memory>

namespace caf::raft::testing {

swarm_drains::swarm_drains(sim_cluster& sim, uint64_t seed)
  : sim_(sim),
    rng_(seed ^ 0x647261696e) {
  // nop
}

void swarm_drains::start() {
  is_running_ = true;
  drain_one();
}

void swarm_drains::stop() {
  is_running_ = false;
  for (auto id : sim_.ids())
    if (sim_.is_up(id))
      sim_.drain(id, false);
}

void swarm_drains::drain_one() {
  if (!is_running_)
    return;
  auto ids = sim_.ids();
  auto id = ids[rng_() % ids.size()];
  auto on = rng_() % 2 == 0;
  if (sim_.is_up(id)) {
    sim_.tell(remark{
      fmt::format("member {} {} a drain", id.value, on ? "begins" : "ends")});
    sim_.drain(id, on);
  }
  sim_.at(sim_.now() + std::chrono::milliseconds(rng_() % 4000),
          [this] { drain_one(); });
}

void swarm_drains::demand_leaders(const std::set<server_id>& damaged) {
  auto id = sim_.leader(sim_.groups().front());
  if (!id || !damaged.empty())
    return;
  for (auto group : sim_.groups())
    if (newest_members(sim_.disk(id), group).value->voters.size() < 2)
      return;
  sim_.tell(remark{fmt::format("member {} must be drained", id.value)});
  auto is_done = std::make_shared<bool>(false);
  sim_.drain(id, true, [is_done] { *is_done = true; });
  auto others_lead = [&] {
    return *is_done && std::ranges::all_of(sim_.groups(), [&](group_id group) {
      auto leader = sim_.leader(group);
      return leader && leader != id;
    });
  };
  if (!sim_.run_until(others_lead, std::chrono::seconds(60)))
    throw swarm_failure(fmt::format(
      "in a healthy cluster, member {} is not drained in a minute", id.value));
  sim_.drain(id, false);
}

} // namespace caf::raft::testing
