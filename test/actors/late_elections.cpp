// The elections of many groups wait for their turns, and while their thread is
// overloaded.

#include "actors/role_stage.hpp"
#include "actors/sim_fixture.hpp"

#include <doctest/doctest.h>

using namespace caf::raft;
using namespace roles;
using namespace std::chrono_literals;

namespace {

/// Fires the next timer so much too late.
/// @returns Whether that ends the tenure.
bool campaigns_after(stage& it, timespan delay) {
  auto& sys = it.process.sys;
  REQUIRE(sys.next_timer());
  sys.advance_to(*sys.next_timer() + delay);
  sys.fire_next_timer();
  it.process.run();
  return it.report().starts_with("ends");
}

} // namespace

TEST_CASE("a late timer begins no election if the group is one of many") {
  for (auto kind :
       {role_t::follower, role_t::pre_candidate, role_t::candidate}) {
    CAPTURE(static_cast<int>(kind));
    stage one_of_many{kind, 1, {}, true};
    CHECK_FALSE(campaigns_after(one_of_many, 50ms));
    CHECK(campaigns_after(one_of_many, 10ms));
    stage one_of_few{kind};
    CHECK(campaigns_after(one_of_few, 50ms));
  }
}

TEST_CASE("a lasting overload only postpones an election") {
  stage it{role_t::follower, 1, {}, true};
  auto start = it.process.sys.now();
  while (!campaigns_after(it, 100ms))
    REQUIRE(it.process.sys.now() < start + 15s);
  CHECK(it.process.sys.now() > start + 5s);
}

TEST_CASE("groups that start together hold their elections in turn") {
  auto cfg = testing::seeded(1);
  cfg.group.election_jitter = 50ms;
  for (group_id id{2}; id.value <= 400; ++id)
    cfg.groups.push_back(id);
  testing::sim_cluster sim{cfg};
  testing::start_and_elect(sim);
  auto first = sim.now();
  testing::elected(sim, cfg.groups.back());
  CHECK(sim.now() > first + 120ms);
  CHECK(sim.now() < first + 500ms);
}
