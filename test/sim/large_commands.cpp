#include "fixtures/sim_fixture.hpp"

#include <doctest/doctest.h>

using namespace caf::raft;
using namespace caf::raft::testing;
using namespace std::chrono_literals;

namespace {

bytes put(const std::string& key, size_t size) {
  return to_bytes("put " + key + " " + std::string(size, 'x'));
}

errc submit(sim_cluster& sim, server_id at, bytes command) {
  return outcome_at(sim, at, request_kind::command, std::move(command), 3s)
    .code;
}

} // namespace

TEST_CASE(
  "commands far above the default limit reach every member, from any member") {
  cluster_settings cfg;
  cfg.group.max_command_bytes = 8 << 20;
  sim_cluster sim{cfg};
  sim.start_all();
  REQUIRE(sim.run_until([&] { return bool{sim.leader()}; }, 10s));
  auto leader = sim.leader();
  auto term = sim.view(leader).term;
  auto follower = server_id{leader.value % 3 + 1};
  CHECK(submit(sim, leader, put("a", 5'000'000)) == errc::none);
  CHECK(submit(sim, follower, put("b", 5'000'000)) == errc::none);
  CHECK(submit(sim, leader, put("c", 1)) == errc::none);
  sim.run_for(1s);
  CHECK(sim.view(leader).term == term);
  for (auto id : sim.ids())
    CHECK(sim.view(id).commit_index == sim.view(leader).commit_index);
}
