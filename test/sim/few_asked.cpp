// For linearizable reads a leader sends heartbeats to no more followers than it
// needs.

#include "fixtures/sim_fixture.hpp"

#include <doctest/doctest.h>

using namespace caf::raft;
using namespace caf::raft::testing;
using namespace std::chrono_literals;

namespace {

constexpr group_id group{1};

struct reading_cluster : sim_cluster {
  server_id leader;

  reading_cluster() : sim_cluster(seeded(11)) {
    leader = start_and_elect(*this);
    run_for(3s);
  }

  /// Reads at the leader.
  /// @returns How long the read took.
  timespan read() {
    auto start = now();
    auto done = false;
    submit(leader, group, request_kind::query, to_bytes("get a"), 2s,
           [&](const outcome& x) {
             CHECK(x.code == errc::none);
             done = true;
           });
    REQUIRE(run_until([&] { return done; }, 3s));
    return now() - start;
  }
};

} // namespace

TEST_CASE("reads are hardly slower when any one follower is paused") {
  for (size_t i = 0; i < 2; ++i) {
    reading_cluster sim;
    auto usual = sim.read();
    auto followers = sim.ids();
    std::erase(followers, sim.leader);
    sim.pause(followers[i]);
    CHECK(sim.read() < usual + 10ms);
    // Then the other follower is asked.
    CHECK(sim.read() < usual + 2ms);
  }
}
