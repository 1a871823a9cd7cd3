// Idle groups sleep, while heartbeats between their nodes speak for them.

#include "fixtures/idle_cluster.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <vector>

using namespace caf::raft;
using namespace caf::raft::testing;
using namespace std::chrono_literals;

constexpr group_id first{1};

TEST_CASE("100 idle groups cost no more than two, and wake in a round trip") {
  auto idle_turns = [](idle_cluster& sim) {
    auto before = sim.messages_handled();
    CHECK(sim.sleeps());
    return sim.messages_handled() - before;
  };
  idle_cluster two{with_groups(2)};
  idle_cluster sim{with_groups(100)};
  // Node heartbeats that arrive in pieces take more turns. A timer for each group would
  // take hundreds.
  CHECK(idle_turns(sim) < idle_turns(two) + 100);
  auto terms = sim.terms_at(server_id{1});
  for (auto kind : {request_kind::command, request_kind::query}) {
    CHECK(sim.ask_each(server_id{1}, kind, 30ms) == 100);
    sim.run_for(500ms);
    CHECK(sim.sleeps());
  }
  CHECK(sim.terms_at(server_id{1}) == terms);
}

TEST_CASE("busy groups need one round of heartbeats in an election timeout") {
  idle_cluster sim{with_groups(5)};
  auto before = sim.heartbeats;
  auto end = sim.now() + 2s;
  while (sim.now() < end) {
    REQUIRE(sim.ask_each(server_id{1}, request_kind::command, 1s) == 5);
    sim.run_for(10ms);
  }
  CHECK(sim.heartbeats - before <= 5 * 2 * 2);
  sim.run_for(500ms);
  CHECK(sim.sleeps());
  for (auto id : sim.ids())
    CHECK(sim.view(id).commit_index == sim.view(sim.leader()).commit_index);
}

TEST_CASE("many groups send fewer heartbeats while their answers are late") {
  idle_cluster sim{with_groups(200)};
  // This node stays connected, so that its members are waited for.
  server_id absent{3};
  for (auto group : sim.groups())
    sim.stop(absent, group, 1s, [] { /* nop */ });
  REQUIRE(sim.run_until([&] { return sim.all_led_without(absent); }, 10s));
  sim.run_for(5s);
  auto terms = sim.terms_at(server_id{1});
  auto before = sim.heartbeats;
  sim.run_for(2s);
  // To two members of each group, in place of ten in a second.
  auto in_a_second = (sim.heartbeats - before) / (2 * 2 * 200);
  CHECK(in_a_second >= 2);
  CHECK(in_a_second < 10 * 2 / 3);
  CHECK(sim.terms_at(server_id{1}) == terms);
}

TEST_CASE("a suspended follower wakes no group") {
  auto cfg = with_groups(5);
  cfg.change_settings = [](server_id id, sim_release, settings& xs) {
    xs.priority = id == server_id{3} ? 0 : 1;
  };
  idle_cluster sim{cfg};
  sim.run_for(5s);
  REQUIRE(sim.led_by(3) == 0);
  sim.pause(server_id{3});
  CHECK(sim.sleeps());
  CHECK(sim.ask_each(server_id{1}, request_kind::command, 1s) == 5);
  sim.resume(server_id{3});
  sim.run_for(3s);
  sim.rules().check_complete(sim.disk(server_id{3}));
  CHECK(sim.sleeps());
}

TEST_CASE("the elections of 100 groups after the end of a node are spread") {
  idle_cluster sim{with_groups(100)};
  server_id lost{3};
  std::vector<group_id> orphans;
  for (auto x : sim.groups())
    if (sim.leader(x) == lost)
      orphans.push_back(x);
  REQUIRE(orphans.size() > 20);
  auto terms = sim.terms_at(server_id{1});
  SUBCASE("its process ends") {
    sim.crash(lost, crash_kind::process);
  }
  SUBCASE("its machine loses power") {
    sim.crash(lost, crash_kind::power);
  }
  SUBCASE("its process is suspended") {
    sim.pause(lost);
  }
  auto elected = [&] {
    return std::ranges::count_if(orphans, [&](group_id x) {
      return sim.leader(x) && sim.leader(x) != lost;
    });
  };
  for (auto time = 0ms; time < 2s; time += 50ms) {
    auto before = elected();
    sim.run_for(50ms);
    CHECK(elected() - before < std::ssize(orphans) / 3);
  }
  CHECK(sim.all_led_without(lost));
  for (auto x : orphans)
    ++terms[x.value - 1];
  CHECK(sim.terms_at(server_id{1}) == terms);
  CHECK(sim.ask_each(server_id{1}, request_kind::command, 1s) == 100);
}

TEST_CASE(
  "groups sleep without a node that is down, and wake when it returns") {
  idle_cluster sim{with_groups(5)};
  auto lost = sim.follower();
  auto other = sim.leader();
  sim.crash(lost, crash_kind::process);
  sim.run_for(3s);
  CHECK(sim.ask_each(other, request_kind::command, 1s) == 5);
  sim.run_for(1s);
  CHECK(sim.sleeps());
  sim.start(lost);
  sim.run_for(3s);
  sim.rules().check_complete(sim.disk(lost));
  CHECK(sim.sleeps());
}

TEST_CASE(
  "a leader that restarts at once does not leave its followers asleep") {
  idle_cluster sim{with_groups(5)};
  auto id = sim.leader();
  sim.crash(id, crash_kind::process);
  sim.start(id);
  // It cannot campaign without its disk.
  sim.stall_disk(id);
  CHECK(sim.run_until([&] { return sim.all_led_without(id); }, 2500ms));
}

TEST_CASE("a group that stops without a notice does not leave others asleep") {
  idle_cluster sim{with_groups(2)};
  auto stop = [&](server_id id) {
    sim.stop(id, first, 1ns, [] {});
    sim.run_for(3s);
  };
  stop(sim.leader());
  auto next = elected(sim);
  for (auto id : sim.ids())
    if (id != next && !sim.is_shutting_down(id))
      stop(id);
  CHECK(!sim.leader());
}

TEST_CASE("a sleeping leader that is cut off answers no read, and steps down") {
  auto cfg = with_groups(10);
  cfg.group.lease_duration = 500ms;
  idle_cluster sim{cfg};
  auto id = sim.leader();
  for (auto other : sim.ids())
    if (other != id)
      sim.network().cut(other, id);
  std::vector<errc> codes;
  for (auto kind : {read_as::kind::linearizable, read_as::kind::lease}) {
    read_as::mode mode;
    mode.kind = kind;
    sim.submit(
      id, first, request_kind::query, to_bytes("get a"), 300ms,
      [&](const outcome& x) { codes.push_back(x.code); }, mode);
  }
  // A group notices one silent node after the other.
  sim.run_for(1800ms);
  for (auto x : sim.groups())
    CHECK(sim.view(id, x).role != role_name::leader);
  CHECK(codes.size() == 2);
  CHECK(std::ranges::count(codes, errc::none) == 0);
}

TEST_CASE("the status of a sleeping group is healthy, and does not wake it") {
  idle_cluster sim{with_groups(2)};
  auto before = sim.sent;
  CHECK(!status_at(sim, sim.follower()).symptoms.is_leader_unreachable);
  auto peers = status_at(sim, sim.leader()).peers;
  REQUIRE(peers.size() == 2);
  for (auto& x : peers)
    CHECK(x.last_ack < 100ms);
  CHECK(sim.sent == before);
}

TEST_CASE("the time that a group has slept does not count as lag") {
  idle_cluster sim{with_groups(2)};
  auto slow = sim.follower();
  sim.run_for(1min);
  // A heartbeat overtakes the entry.
  sim.network().limit_rate(sim.leader(), slow, 100'000);
  sim.submit(sim.leader(), first, request_kind::command,
             to_bytes("put a " + std::string(100'000, 'x')), 5s,
             [](const outcome&) {});
  for (int i = 0; i < 100; ++i) {
    sim.run_for(20ms);
    REQUIRE(status_at(sim, slow).waiting_for == "");
  }
}

TEST_CASE("a leader wakes for a candidate that it takes for asleep") {
  auto cfg = with_groups(2);
  SUBCASE("with pre-vote") {
    cfg.group.pre_vote = true;
  }
  SUBCASE("without it") {
    cfg.group.pre_vote = false;
  }
  idle_cluster sim{cfg};
  auto& network = sim.network();
  network.hold_messages();
  // A drain wakes the follower, but its leader does not learn of that.
  sim.drain(sim.follower(), true);
  sim.drain(sim.follower(), false);
  sim.run_for(10ms);
  REQUIRE(!network.waiting().empty());
  while (!network.waiting().empty())
    network.drop(network.waiting().front().number);
  for (auto end = sim.now() + 10s; sim.now() < end; sim.run_for(5ms))
    while (!network.waiting().empty())
      network.deliver(network.waiting().front().number);
  CHECK(sim.sleeps());
  for (auto id : sim.ids())
    CHECK(sim.terms_at(id) == sim.terms_at(server_id{1}));
}

TEST_CASE("broken connections cost sleeping groups no election") {
  auto cfg = with_groups(5);
  cfg.group.pre_vote = false;
  idle_cluster sim{cfg};
  auto terms = sim.terms_at(sim.leader());
  sim.network().break_connections_from(sim.leader(), sim.follower());
  sim.run_for(3s);
  sim.network().break_connections_from(sim.follower(), sim.leader());
  sim.run_for(3s);
  CHECK(sim.sleeps());
  CHECK(sim.terms_at(sim.leader()) == terms);
}

TEST_CASE("members that are far apart fall asleep, too") {
  auto cfg = with_groups(2);
  cfg.network.min_latency = 190ms;
  cfg.network.max_latency = 200ms;
  cfg.group.election_timeout = 2s;
  idle_cluster sim{cfg};
  CHECK(sim.ask_each(sim.follower(), request_kind::query, 2s) == 2);
  sim.run_for(2s);
  CHECK(sim.sleeps());
}

TEST_CASE("a group gives way to a higher priority before it sleeps") {
  auto cfg = with_groups(5);
  cfg.change_settings = [](server_id id, sim_release, settings& xs) {
    xs.priority = id == server_id{2} ? 1 : 0;
  };
  idle_cluster sim{cfg};
  sim.run_for(5s);
  for (auto x : sim.groups())
    CHECK(sim.leader(x) == server_id{2});
  CHECK(sim.sleeps());
}

TEST_CASE("groups of one member have no timers while they are idle") {
  idle_cluster sim{with_groups(20, 1)};
  auto before = sim.messages_handled();
  sim.run_for(1s);
  CHECK(sim.messages_handled() - before <= 11);
  CHECK(sim.ask_each(server_id{1}, request_kind::command, 30ms) == 20);
}

TEST_CASE("the only group of its nodes does not sleep") {
  CHECK(!idle_cluster{with_groups(1)}.sleeps());
}
