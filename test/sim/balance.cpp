// Leaderships spread over the nodes, and leave one that drains.

#include "fixtures/idle_cluster.hpp"

#include <doctest/doctest.h>

#include <algorithm>

using namespace caf::raft;
using namespace caf::raft::testing;
using namespace std::chrono_literals;

namespace {

constexpr server_id one{1};
constexpr server_id two{2};
constexpr server_id three{3};

cluster_settings balanced(uint64_t groups, size_t members = 3) {
  auto result = with_groups(groups, members);
  result.balance_rate = node_settings{}.balance_rate;
  return result;
}

/// Restarts node 3 when others lead all groups.
void restart_third(idle_cluster& sim) {
  sim.crash(three, crash_kind::process);
  REQUIRE(sim.run_until([&] { return sim.all_led_without(three); }, 5s));
  sim.start(three);
}

/// Returns whether a node reports in time that it leads nothing.
bool drains(idle_cluster& sim, server_id id, timespan limit) {
  auto is_done = std::make_shared<bool>();
  sim.drain(id, true, [is_done] { *is_done = true; });
  return sim.run_until([&] { return *is_done; }, limit);
}

} // namespace

TEST_CASE("leaderships return to a restarted node, within the rate") {
  auto cfg = balanced(30);
  cfg.balance_rate = 2;
  idle_cluster sim{cfg};
  restart_third(sim);
  auto earlier = sim.transfers;
  for (auto i = 0; i < 20; ++i) {
    auto before = sim.transfers;
    sim.run_for(900ms);
    CHECK(sim.transfers - before <= 2 * cfg.balance_rate);
  }
  for (auto id : sim.ids())
    CHECK(sim.led_by(id.value) == 10);
  CHECK(sim.transfers - earlier <= 12);
  CHECK(sim.sleeps());
}

TEST_CASE("a rate of zero turns balance off, but not drain") {
  idle_cluster sim{with_groups(9)};
  restart_third(sim);
  sim.run_for(10s);
  CHECK(sim.led_by(3) == 0);
  CHECK(drains(sim, one, 1s));
}

TEST_CASE("balance respects priorities") {
  auto cfg = balanced(12);
  cfg.group.transfer_hold = 2s;
  cfg.change_settings = [](server_id id, sim_release, settings& xs) {
    xs.priority = id == three ? 0 : 1;
  };
  idle_cluster sim{cfg};
  sim.run_for(20s);
  CHECK(sim.led_by(1) == 6);
  CHECK(sim.led_by(2) == 6);
  CHECK(sim.sleeps());
}

TEST_CASE("an operator's transfers hold before balance undoes them") {
  auto cfg = balanced(6);
  cfg.group.transfer_hold = 20s;
  idle_cluster sim{cfg};
  for (auto to : {two, one}) {
    for (auto x : sim.groups())
      sim.transfer(one, x, to, 1s, [](const outcome&) {});
    sim.run_for(500ms);
  }
  sim.run_for(18s);
  CHECK(sim.led_by(1) == 6);
  sim.run_for(6s);
  CHECK(sim.led_by(1) == 2);
}

TEST_CASE("groups with different members come to rest") {
  auto cfg = balanced(40, 6);
  cfg.group.transfer_hold = {};
  // Node 6 is in two groups only, so it can never have its share.
  for (auto x : cfg.groups)
    for (uint64_t i = 0; i < 3; ++i)
      cfg.nodes_of[x].members.emplace(x.value <= 2 ? 4 + i
                                                   : (x.value + i) % 5 + 1);
  idle_cluster sim{cfg};
  sim.run_for(20s);
  CHECK(sim.sleeps());
  CHECK(sim.led_by(6) == 2);
  for (auto x : sim.groups())
    for (auto id : cfg.nodes_of[x].members)
      CHECK(sim.led_by(sim.leader(x).value) <= sim.led_by(id.value) + 1);
}

TEST_CASE("a node that drains gives all groups away, and takes none") {
  auto cfg = balanced(12);
  cfg.group.transfer_hold = 2s;
  SUBCASE("with equal priorities") {
  }
  SUBCASE("with the highest priority") {
    cfg.change_settings = [](server_id id, sim_release, settings& xs) {
      xs.priority = id == one ? 1 : 0;
    };
  }
  idle_cluster sim{cfg};
  sim.run_for(8s);
  auto usual = sim.led_by(1);
  REQUIRE(usual >= 4);
  auto has_told_first_caller = false;
  sim.drain(one, true, [&] { has_told_first_caller = true; });
  CHECK(drains(sim, one, 500ms));
  CHECK(has_told_first_caller);
  CHECK(sim.ask_each(one, request_kind::command, 1s) == 12);
  sim.run_for(8s);
  CHECK(sim.led_by(2) == 6);
  CHECK(sim.led_by(3) == 6);
  CHECK(sim.sleeps());

  auto code = errc::none;
  sim.transfer(two, group_id{1}, one, 1s,
               [&](const outcome& x) { code = x.code; });
  sim.run_for(500ms);
  CHECK(code == errc::rejected);

  sim.crash(three, crash_kind::process);
  CHECK(!sim.run_until([&] { return sim.led_by(1) > 0; }, 3s));
  CHECK(sim.led_by(2) == 12);

  sim.start(three);
  sim.drain(one, false);
  sim.run_for(20s);
  CHECK(sim.led_by(1) == usual);
}

TEST_CASE("no leadership goes to a node that cannot use it") {
  auto cfg = balanced(10, 5);
  cfg.group.transfer_hold = 2s;
  idle_cluster sim{cfg};
  SUBCASE("it lags") {
    for (auto id : sim.ids())
      if (id != three)
        sim.network().slow_down(id, three, 700ms);
  }
  SUBCASE("it reaches no majority") {
    for (auto id : {two, server_id{4}, server_id{5}}) {
      sim.network().cut(three, id);
      sim.network().cut(id, three);
    }
  }
  auto use_for = [&](timespan time) {
    for (auto end = sim.now() + time; sim.now() < end; sim.run_for(200ms))
      sim.ask_each(one, request_kind::command, 1s);
  };
  use_for(20s);
  for (auto group : sim.groups())
    if (sim.leader(group) == three)
      sim.transfer(three, group, one, 2s, [](const outcome&) {});
  // Balance evens out the other nodes meanwhile.
  use_for(20s);
  REQUIRE(sim.led_by(3) == 0);
  auto before = sim.transfers;
  use_for(20s);
  CHECK(sim.transfers == before);
}

TEST_CASE("a drain goes round a node whose disk is full or stuck") {
  for (auto has_priorities : {false, true})
    for (auto is_full : {false, true}) {
      CAPTURE(has_priorities);
      CAPTURE(is_full);
      auto cfg = balanced(6);
      cfg.change_settings = [=](server_id id, sim_release, settings& xs) {
        xs.priority = !has_priorities || id == two ? 0 : id == one ? 2 : 1;
      };
      idle_cluster sim{cfg};
      sim.run_for(20s);
      is_full ? sim.fill_disk(three, 0) : sim.stall_disk(three);
      // The other groups go on sleeping.
      sim.submit(one, group_id{1}, request_kind::command, to_bytes("put a 1"),
                 1s, [](const outcome&) {});
      sim.run_for(10s);
      auto expected = sim.led_by(1) + sim.led_by(2);
      CHECK(drains(sim, one, 1s));
      sim.run_for(100ms);
      CHECK(sim.led_by(2) == expected);
    }
}

TEST_CASE("a node that drains leads if it must, and then hands over") {
  idle_cluster sim{balanced(4)};
  REQUIRE(drains(sim, one, 1s));
  sim.crash(two, crash_kind::process);
  sim.run_for(3s);
  REQUIRE(sim.ask_each(one, request_kind::command, 1s) == 4);
  sim.crash(three, crash_kind::process);
  sim.start(two);
  CHECK(sim.run_until([&] { return sim.led_by(2) == 4; }, 15s));
}

TEST_CASE("nodes that all drain keep their groups") {
  idle_cluster sim{balanced(6)};
  for (auto id : sim.ids())
    sim.drain(id, true);
  sim.run_for(2s);
  CHECK(sim.sleeps());
  CHECK(!drains(sim, sim.leader(), 2s));
  CHECK(sim.ask_each(one, request_kind::command, 1s) == 6);
}

TEST_CASE("a node with one group can drain") {
  idle_cluster sim{balanced(1)};
  auto id = sim.leader();
  CHECK(drains(sim, id, 500ms));
  sim.run_for(100ms);
  CHECK(sim.all_led_without(id));
}

TEST_CASE("drains, restarts and broken connections at random end in balance") {
  for (uint64_t seed = 1; seed <= 4; ++seed) {
    CAPTURE(seed);
    auto cfg = balanced(9);
    cfg.seed = seed;
    cfg.group.transfer_hold = 1s;
    idle_cluster sim{cfg};
    for (auto i = 0; i < 20; ++i) {
      server_id id{sim.rng()() % 3 + 1};
      auto choice = sim.rng()() % 6;
      if (choice < 4) {
        sim.drain(id, choice < 2);
      } else if (choice == 4) {
        sim.network().break_connections_from(id, server_id{id.value % 3 + 1});
      } else {
        sim.crash(id, crash_kind::process);
        sim.start(id);
      }
      sim.ask_each(id, request_kind::command, 2s);
      sim.run_for(sim.rng()() % 2000 * 1ms);
    }
    for (auto id : sim.ids())
      sim.drain(id, false);
    sim.run_for(15s);
    for (auto id : sim.ids())
      CHECK(sim.led_by(id.value) == 3);
    CHECK(sim.sleeps());
  }
}
