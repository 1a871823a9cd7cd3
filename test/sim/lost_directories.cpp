#include "caf/raft/testing/swarm_faults.hpp"

#include <doctest/doctest.h>

#include <chrono>

using namespace caf::raft;
using namespace caf::raft::testing;

namespace {

/// Lets directories get lost while all members are down and their logs are
/// empty.
/// @returns How many were lost.
size_t lose_directories(sim_cluster& sim) {
  fault_plan plan;
  plan.kinds = {fault_kind::wipe};
  plan.usual_gap = std::chrono::milliseconds(10);
  plan.longest = std::chrono::hours(1);
  swarm_faults faults{sim, plan};
  faults.start();
  sim.run_for(std::chrono::seconds(1));
  return faults.count(fault_kind::wipe);
}

} // namespace

TEST_CASE("no directory is lost while others do not know a new address") {
  // With an empty directory, at an address that nobody knows, a member could
  // bootstrap a second cluster.
  SUBCASE("a member has moved") {
    sim_cluster sim{cluster_settings{}};
    sim.move(server_id{1});
    CHECK(lose_directories(sim) == 0);
  }
  SUBCASE("no member has moved") {
    sim_cluster sim{cluster_settings{}};
    CHECK(lose_directories(sim) == 1);
  }
}
