// The elections of many groups wait for their turns, and while their thread is
// overloaded.

#include "fixtures/idle_cluster.hpp"
#include "fixtures/role_stage.hpp"
#include "fixtures/sim_fixture.hpp"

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

TEST_CASE("a node holds few elections at once if the others answer slowly") {
  testing::idle_cluster sim{testing::with_groups(600)};
  // Members 1 and 2 have to elect, and each vote takes a while.
  server_id lost{3};
  sim.drain(server_id{1}, true);
  sim.drain(server_id{2}, true);
  sim.run_for(3s);
  REQUIRE(sim.led_by(3) == 600);
  sim.drain(server_id{1}, false);
  sim.drain(server_id{2}, false);
  sim.run_for(1s);
  sim.set_sync_time(300ms, 300ms);
  sim.crash(lost, testing::crash_kind::process);
  auto is_candidate = [&](group_id x) {
    return sim.view(server_id{1}, x).role == role_name::candidate;
  };
  std::ptrdiff_t most = 0;
  for (auto end = sim.now() + 60s; !sim.all_led_without(lost);
       sim.run_for(50ms)) {
    REQUIRE(sim.now() < end);
    most = std::max(most, std::ranges::count_if(sim.groups(), is_candidate));
  }
  // The first 64 groups never wait.
  CHECK(most <= 128 + 64);
}

TEST_CASE("groups without a quorum do not hold up the elections of others") {
  auto cfg = testing::with_groups(700, 5);
  constexpr group_id last_doomed{600};
  for (auto id : cfg.groups)
    cfg.nodes_of[id]
      = {{server_id{1}, server_id{4}, server_id{id <= last_doomed ? 5u : 2u}}};
  testing::idle_cluster sim{cfg};
  // Member 2 campaigns late, so member 1 has to.
  sim.drain(server_id{2}, true);
  sim.run_for(1s);
  sim.pause(server_id{4});
  sim.pause(server_id{5});
  sim.run_for(2200ms);
  auto is_led = [&](group_id x) {
    return x > last_doomed && sim.leader(x) && sim.leader(x) < server_id{4};
  };
  CHECK(std::ranges::count_if(sim.groups(), is_led) == 100);
}
