#include "caf/raft/testing/swarm/swarm_relocation.hpp"

#include "caf/raft/core/membership.hpp"
#include "caf/raft/core/quorum.hpp"
#include "caf/raft/testing/swarm.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <memory>
#include <utility>

namespace caf::raft::testing {

using std::chrono::seconds;

namespace {

constexpr group_id moved_group{1};

/// @param text What is wrong after a time in which a slow link can carry the
///             whole state.
void demand(sim_cluster& sim, const std::function<bool()>& condition,
            const std::string& text) {
  if (!sim.run_until(condition, seconds(300)))
    throw swarm_failure(
      fmt::format("five minutes after everything worked, {}", text));
}

configuration_ptr members_of(sim_cluster& sim) {
  auto leader = sim.leader(moved_group);
  return leader ? newest_members(sim.disk(leader), moved_group).value : nullptr;
}

/// @returns Zero if every member is needed.
server_id member_to_move(sim_cluster& sim, const std::set<server_id>& damaged) {
  auto conf = members_of(sim);
  // A change that waits for a damaged member keeps others from coming.
  auto is_changing = [](const member& x) { return x.promote || x.leave; };
  if (!conf
      || std::any_of(conf->members.begin(), conf->members.end(), is_changing))
    return {};
  for (auto& x : conf->members) {
    auto is_left = [&](server_id id) {
      return id != x.id && damaged.count(id) == 0;
    };
    if (x.id != sim.leader(moved_group) && damaged.count(x.id) == 0
        && core::is_quorum(*conf, is_left))
      return x.id;
  }
  return {};
}

/// Ends the wait after a while: a refusal may take no time.
void ask_again(sim_cluster& sim, std::shared_ptr<bool> waits) {
  sim.at(sim.now() + std::chrono::milliseconds(10),
         [waits = std::move(waits)] { *waits = false; });
}

/// Asks until the leader has made the change: it makes one at a time.
void add_voter(sim_cluster& sim, server_id id) {
  sim.add_member(id);
  sim.start(id);
  auto waits = std::make_shared<bool>(false);
  demand(
    sim,
    [&sim, id, waits] {
      auto conf = members_of(sim);
      if (conf && core::is_voter(*conf, id) && !core::is_joint(*conf))
        return true;
      if (sim.leader(moved_group) && !std::exchange(*waits, true))
        sim.change(sim.leader(moved_group), moved_group,
                   change{.kind = change_kind::add,
                          .members = {{id, sim.present_address(id)}}},
                   true, seconds(5), [&sim, waits](const members_changed&) {
                     ask_again(sim, waits);
                   });
      return false;
    },
    "a new member does not become a voter");
}

void let_lead(sim_cluster& sim, server_id id) {
  auto waits = std::make_shared<bool>(false);
  demand(
    sim,
    [&sim, id, waits] {
      auto leader = sim.leader(moved_group);
      if (leader && leader != id && !std::exchange(*waits, true))
        sim.transfer(leader, moved_group, id, seconds(5),
                     [&sim, waits](const outcome&) { ask_again(sim, waits); });
      return leader == id;
    },
    "a new member does not lead");
}

} // namespace

void demand_relocation(sim_cluster& sim, const std::set<server_id>& damaged) {
  auto moved = member_to_move(sim, damaged);
  if (!moved)
    return;
  sim.tell(remark{fmt::format("member {} is moved, and meanwhile another one "
                              "joins and leads",
                              moved.value)});
  // Elections over long ways would take longer than this.
  for (auto from : sim.ids())
    for (auto to : sim.ids())
      if (from != to)
        sim.network().slow_down(from, to, {});
  sim.crash(moved, crash_kind::process);
  server_id newcomer{sim.ids().size() + 1};
  add_voter(sim, newcomer);
  let_lead(sim, newcomer);
  sim.move(moved);
  sim.start(moved);
  demand(
    sim,
    [&] {
      auto conf = members_of(sim);
      return conf
             && sim.view(moved, moved_group).leader == sim.leader(moved_group)
             && core::find_member(*conf, moved)->address
                  == sim.present_address(moved);
    },
    fmt::format("the leader has not found member {}, which has moved",
                moved.value));
}

} // namespace caf::raft::testing
