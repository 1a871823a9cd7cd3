// A member that finds damage on its disk, while its memory is intact.

#include "fixtures/sim_fixture.hpp"

#include <doctest/doctest.h>

#include <string>

using namespace caf::raft;
using namespace caf::raft::testing;
using namespace std::chrono_literals;

namespace {

constexpr group_id one{1};

/// The leader and one follower are the majority. The third member is far behind.
struct lagging_third {
  static cluster_settings settings(uint64_t keep) {
    auto result = seeded(1);
    result.group.recent_log_bytes = 0;
    result.group.snapshot_keep_entries = keep;
    return result;
  }

  /// @param keep How many entries stay before a snapshot.
  explicit lagging_third(uint64_t keep = 0) : sim(settings(keep)) {
    sim.crash(third, crash_kind::process);
    sim.run_for(3s);
    for (auto i = 0; i < 20; ++i)
      last = outcome_at(sim, leader, request_kind::command,
                        to_bytes("put a " + std::to_string(i)), 5s)
               .entry.index;
    REQUIRE(last);
  }

  void check_that_third_catches_up() {
    auto term = sim.view(leader).term;
    sim.start(third);
    REQUIRE(
      sim.run_until([&] { return sim.view(third).commit_index >= last; }, 10s));
    CHECK(sim.leader() == leader);
    CHECK(sim.view(leader).term == term);
    // Its disk is intact again.
    sim.crash(leader, crash_kind::process);
    sim.start(leader);
    sim.run_for(5s);
    REQUIRE(sim.is_up(leader));
    CHECK(status_at(sim, leader).applied_index >= last);
  }

  sim_cluster sim;
  server_id leader = start_and_elect(sim);
  server_id third{leader.value % 3 + 1};
  index_t last;
};

} // namespace

TEST_CASE_FIXTURE(lagging_third,
                  "a leader writes a damaged snapshot again, and sends that") {
  sim.snapshot(leader, one, 5s, [](auto&) {});
  sim.run_for(2s);
  REQUIRE(status_at(sim, leader).snapshot_index == last);
  sim.disk(leader).snapshots().damage(one);
  check_that_third_catches_up();
}

TEST_CASE("a leader replaces a damaged entry by a snapshot") {
  lagging_third x{1000};
  x.sim.damage(x.leader, one, x.last - 5);
  x.check_that_third_catches_up();
}
