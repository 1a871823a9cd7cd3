#include "fixtures/sim_fixture.hpp"

#include "caf/raft/core/membership.hpp"
#include "caf/raft/testing/swarm_faults.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

using namespace caf::raft;
using namespace caf::raft::testing;
using namespace std::chrono_literals;

TEST_CASE("of members that stop at the same time, only one moves") {
  // Two that move would look for each other at their old addresses.
  cluster_settings cfg;
  // A shutdown takes at least a round trip, and others begin meanwhile.
  cfg.network.min_latency = 20ms;
  cfg.network.max_latency = 30ms;
  sim_cluster sim{cfg};
  start_and_elect(sim);
  sim.run_for(1s);
  fault_plan plan;
  plan.kinds = {fault_kind::move};
  plan.usual_gap = 1ms;
  // Whoever has stopped stays down, so no new address becomes known.
  plan.longest = 1000h;
  swarm_faults faults{sim, plan};
  faults.start();
  sim.run_for(10s);
  CHECK(faults.count(fault_kind::move) > 1);
  auto ids = sim.ids();
  auto moved = std::count_if(ids.begin(), ids.end(), [&](server_id id) {
    return sim.present_address(id) != sim_cluster::address(id);
  });
  CHECK(moved == 1);
}

namespace {

constexpr group_id one{1};

/// Adds a member, and waits until it votes.
void add(sim_cluster& sim, server_id id) {
  sim.add_member(id);
  sim.start(id);
  change wanted{.kind = change_kind::add,
                .members = {{id, sim.present_address(id)}}};
  REQUIRE(change_at(sim, sim.leader(), std::move(wanted)) == errc::none);
}

void transfer(sim_cluster& sim, server_id to) {
  sim.transfer(sim.leader(), one, to, 5s, [](const outcome&) {});
  REQUIRE(sim.run_until([&] { return sim.leader() == to; }, 10s));
}

/// The address of a member in the newest configuration of the leader.
std::string known_address(sim_cluster& sim, server_id id) {
  auto conf = newest_members(sim.disk(sim.leader()), one);
  return core::find_member(*conf.value, id)->address;
}

} // namespace

TEST_CASE("a leader finds a member that has moved and does not know it") {
  // Only members from before the leader know the new address.
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    sim_cluster sim{seeded(seed)};
    start_and_elect(sim);
    server_id moved{sim.leader().value % 3 + 1};
    sim.crash(moved, crash_kind::process);
    add(sim, server_id{4});
    transfer(sim, server_id{4});
    sim.move(moved);
    sim.start(moved);
    CHECK(sim.run_until(
      [&] {
        return sim.view(moved).leader == server_id{4}
               && known_address(sim, moved) == sim.present_address(moved);
      },
      10s));
  }
}

TEST_CASE("a member that is down is not reported at an address that it left") {
  sim_cluster sim{seeded(1)};
  start_and_elect(sim);
  server_id moved{sim.leader().value % 3 + 1};
  server_id other{moved.value % 3 + 1};
  sim.crash(moved, crash_kind::process);
  sim.move(moved);
  sim.start(moved);
  sim.run_for(10s);
  REQUIRE(known_address(sim, moved) == sim.present_address(moved));
  sim.crash(moved, crash_kind::process);
  sim.crash(other, crash_kind::process);
  sim.start(other);
  sim.run_for(10s);
  std::string shown;
  auto note = [&](const status& x) {
    for (auto& link : x.symptoms.connections)
      if (link.id == moved)
        shown = link.address;
  };
  auto with_connections = true;
  sim.ask_status(other, one, note, with_connections);
  sim.run_for(1s);
  CHECK(shown == sim.present_address(moved));
}
