// The incidents with which some runs of the swarm end, in a plain cluster.

#include "fixtures/sim_fixture.hpp"

#include "caf/raft/testing/swarm/swarm_incidents.hpp"

#include <doctest/doctest.h>

using namespace caf::raft;
using namespace caf::raft::testing;
using namespace std::chrono_literals;

namespace {

/// Each incident has variants, which the seed chooses.
void run_variants(incident kind) {
  for (uint64_t seed = 1; seed <= 12; ++seed) {
    CAPTURE(seed);
    sim_cluster sim{seeded(seed)};
    start_and_elect(sim);
    CHECK(run_incident(sim, kind));
  }
}

} // namespace

TEST_CASE("a second process with its id does not cost a member its place") {
  run_variants(incident::second_process);
}

TEST_CASE("a leader that is stopped during a transfer leaves a successor") {
  run_variants(incident::stop_in_transfer);
}

TEST_CASE("no voter is left a learner when a replacement is given up") {
  run_variants(incident::plan_given_up);
}

TEST_CASE("a member that hears the leader knows when it cannot reach it") {
  run_variants(incident::unheard_member);
}

TEST_CASE("a follower with a full disk refuses writes") {
  run_variants(incident::full_follower);
}
