#include "fixtures/sim_fixture.hpp"

#include "caf/raft/core/membership.hpp"
#include "seeds.hpp"

#include <doctest/doctest.h>

#include <bit>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

// Clusters whose members lost their directories or got new addresses.

using namespace caf::raft;
using namespace caf::raft::testing;
using namespace std::chrono_literals;

namespace {

constexpr group_id one{1};

constexpr group_id two{2};

using addresses = std::vector<std::string>;

const addresses old_places{"member-1:9021", "member-2:9021", "member-3:9021"};

const addresses new_places{"new-1:9021", "new-2:9021", "new-3:9021"};

struct moving_cluster : members_fixture {
  using members_fixture::members_fixture;

  /// Repeats a write until it succeeds.
  void write(server_id at, group_id group = one) {
    auto done = false;
    std::function<void()> one_try = [&] {
      sim.submit(at, group, request_kind::command, to_bytes("put a 1"), 2s,
                 [&](const outcome& x) {
                   if (x.code == errc::none)
                     done = true;
                   else
                     sim.at(sim.now() + 100ms, one_try);
                 });
    };
    one_try();
    REQUIRE(sim.run_until([&] { return done; }, 30s));
  }

  /// Repeats a change at the leader until it succeeds.
  void ask(const change& request, group_id group = one) {
    auto done = false;
    auto tries = 0;
    while (!done && ++tries < 20) {
      done = change_at(sim, elected(sim, group), request, group) == errc::none;
      if (!done)
        sim.run_for(200ms);
    }
    REQUIRE(done);
  }

  void add(uint64_t id, const std::string& address) {
    ask({change_kind::add, {{server_id{id}, address, true}}, {}, false});
  }

  void stop_all() {
    for (auto id : sim.ids())
      if (sim.is_up(id))
        sim.crash(id, crash_kind::process);
  }

  bool are_at(const addresses& wanted) {
    addresses found;
    for (auto& x : members().members)
      found.push_back(x.address);
    return found == wanted;
  }
};

cluster_settings with(uint64_t seed, size_t members) {
  cluster_settings result;
  result.seed = seed;
  result.members = members;
  return result;
}

} // namespace

TEST_CASE(
  "the first member bootstraps no second cluster after losing its directory") {
  auto was_silent = false;
  SUBCASE("while its machine kept running") {
    was_silent = false;
  }
  SUBCASE("while its machine was off") {
    was_silent = true;
  }
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    auto cfg = with(seed, 1);
    cfg.formed = false;
    moving_cluster it{cfg};
    auto& sim = it.sim;
    server_id first{1};
    sim.give_addresses(first, {sim.address(first)});
    sim.start(first);
    it.write(first);
    for (uint64_t id = 2; id <= 3; ++id) {
      sim.add_member(server_id{id});
      sim.start(server_id{id});
      it.add(id, sim.address(server_id{id}));
    }
    auto& net = sim.network();
    if (was_silent)
      for (auto id : {server_id{2}, server_id{3}})
        net.cut(id, first);
    sim.crash(first, crash_kind::process);
    // Members that know its address connect at growing intervals.
    sim.run_for(seed * 700ms);
    for (auto id : {server_id{2}, server_id{3}})
      if (was_silent) {
        net.lose_silently(id, first);
        net.mend(id, first);
      }
    sim.wipe(first);
    sim.start(first);
    CHECK(sim.run_until([&] { return it.votes(first); }, 30s));
    it.write(first);
    CHECK(sim.disk(first).cluster() == sim.disk(server_id{2}).cluster());
  }
}

TEST_CASE("a cluster whose members all got new addresses elects a leader") {
  auto places = new_places;
  SUBCASE("never used before") {
    // nop
  }
  SUBCASE("used before by other members") {
    places = {old_places[1], old_places[2], old_places[0]};
  }
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    moving_cluster it{with(seed, 3)};
    auto& sim = it.sim;
    sim.start_all();
    elected(it.sim);
    it.write(server_id{1});
    it.stop_all();
    for (auto id : sim.ids())
      sim.give_addresses(id, places);
    sim.start_all();
    elected(it.sim);
    for (auto id : sim.ids())
      it.write(id);
    CHECK(sim.run_until([&] { return it.are_at(places); }, 30s));
  }
}

TEST_CASE("a majority elects a leader even if one of its members has moved") {
  size_t size = 0;
  SUBCASE("two of three") {
    size = 3;
  }
  SUBCASE("a cluster of two") {
    size = 2;
  }
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    moving_cluster it{with(seed, size)};
    auto& sim = it.sim;
    sim.start_all();
    elected(it.sim);
    it.stop_all();
    auto places = old_places;
    places[0] = new_places[0];
    // Member 2 still has the old list.
    sim.give_addresses(server_id{1}, places);
    sim.start(server_id{1});
    sim.start(server_id{2});
    elected(it.sim);
    it.write(server_id{1});
    it.write(server_id{2});
  }
}

TEST_CASE("a member that loses power and moves is found again") {
  moving_cluster it{with(1, 3)};
  auto& sim = it.sim;
  sim.start_all();
  elected(it.sim);
  it.write(server_id{1});
  auto id = sim.leader();
  // The others do not notice that the old connections are dead.
  sim.crash(id, crash_kind::power);
  elected(it.sim);
  auto places = old_places;
  places[id.value - 1] = new_places[id.value - 1];
  sim.give_addresses(id, places);
  sim.start(id);
  it.write(id);
  CHECK(sim.run_until([&] { return it.are_at(places); }, 30s));
}

TEST_CASE("a member joins after the bootstrap member has moved") {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    moving_cluster it{with(seed, 1)};
    auto& sim = it.sim;
    server_id first{1};
    server_id second{2};
    sim.start(first);
    it.write(first);
    sim.crash(first, crash_kind::process);
    sim.give_addresses(first, {new_places[0]});
    sim.start(first);
    it.write(first);
    sim.add_member(second);
    // An outdated address of member 1 must do, since member 1 connects to the
    // new member.
    sim.give_addresses(second, {seed % 2 == 0 ? new_places[0] : old_places[0],
                                old_places[1]});
    sim.start(second);
    it.add(2, old_places[1]);
    it.write(second);
  }
}

TEST_CASE("a member that lost its directory is readmitted after the bootstrap "
          "member has moved") {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    moving_cluster it{with(seed, 3)};
    auto& sim = it.sim;
    server_id first{1};
    server_id lost{2};
    sim.start_all();
    elected(it.sim);
    sim.crash(first, crash_kind::process);
    auto places = old_places;
    places[0] = new_places[0];
    sim.give_addresses(first, places);
    sim.start(first);
    REQUIRE(sim.run_until([&] { return it.are_at(places); }, 30s));
    sim.crash(lost, crash_kind::process);
    sim.wipe(lost);
    // It is started with the original list.
    sim.give_addresses(lost, old_places);
    sim.start(lost);
    CHECK(sim.run_until([&] { return it.votes(lost); }, 60s));
    it.write(lost);
  }
}

TEST_CASE("a member that lost its directory is readmitted by groups with "
          "different members") {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    auto cfg = with(seed, 4);
    cfg.groups = {one, two};
    moving_cluster it{cfg};
    auto& sim = it.sim;
    sim.start_all();
    elected(it.sim, one);
    elected(it.sim, two);
    server_id lost{1 + seed % 4};
    // It is not a member of one of the two groups any more.
    auto without = seed % 2 == 0 ? one : two;
    auto with = seed % 2 == 0 ? two : one;
    it.ask({change_kind::remove, {{lost, ""}}, {}, false}, without);
    it.write(lost, with);
    sim.crash(lost, crash_kind::process);
    sim.wipe(lost);
    sim.run_for(2s);
    sim.start(lost);
    CHECK(sim.run_until([&] { return it.votes(lost, with); }, 60s));
    it.write(lost, with);
  }
}

TEST_CASE("a member that lost its directory is readmitted even if a group has "
          "stopped on another node") {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    auto cfg = with(seed, 3);
    cfg.groups = {one, two};
    moving_cluster it{cfg};
    auto& sim = it.sim;
    server_id lost{3};
    sim.start_all();
    elected(it.sim, two);
    // The first group has newer configurations than the second one.
    it.ask({change_kind::demote, {{lost, ""}}, {}, false});
    it.ask({change_kind::promote, {{lost, ""}}, {}, false});
    sim.crash(lost, crash_kind::process);
    sim.wipe(lost);
    auto ended = false;
    sim.stop(server_id{1}, one, 2s, [&] { ended = true; });
    REQUIRE(sim.run_until([&] { return ended; }, 10s));
    sim.start(lost);
    CHECK(sim.run_until([&] { return it.votes(lost, two); }, 60s));
    sim.crash(server_id{1}, crash_kind::process);
    sim.start(server_id{1});
    CHECK(sim.run_until([&] { return it.votes(lost, one); }, 60s));
    it.write(lost, one);
    it.write(lost, two);
  }
}

// -- by majority --------------------------------------------------------------

namespace {

struct new_cluster : moving_cluster {
  new_cluster(uint64_t seed, size_t members)
    : moving_cluster{unformed(with(seed, members))} {
    for (auto id : sim.ids())
      sim.bootstrap_by_majority(id);
  }

  static cluster_settings unformed(cluster_settings x) {
    x.formed = false;
    return x;
  }

  void start_the_rest() {
    for (auto id : sim.ids())
      if (!sim.is_up(id))
        sim.start(id);
  }

  /// Returns the clusters that have had a leader.
  std::set<cluster_id> led() {
    std::set<cluster_id> result;
    for (auto id : sim.ids())
      if (status_at(sim, id).last_index)
        result.insert(sim.disk(id).cluster());
    return result;
  }

  void cut_between(server_id x, server_id y) {
    sim.network().cut(x, y);
    sim.network().cut(y, x);
  }
};

} // namespace

TEST_CASE(
  "any majority bootstraps, no minority does, and the others come later") {
  for (size_t count : {3, 4})
    for (unsigned present = 1; present < 1u << count; ++present) {
      CAPTURE(count);
      CAPTURE(present);
      new_cluster it{present, count};
      server_id last;
      for (auto id : it.sim.ids())
        if ((present >> (id.value - 1)) % 2 == 1)
          it.sim.start(last = id);
      it.sim.run_for(12s);
      if (2 * static_cast<size_t>(std::popcount(present)) > count)
        it.write(last);
      else
        CHECK_FALSE(it.sim.disk(last).cluster());
      it.start_the_rest();
      for (auto id : it.sim.ids())
        CHECK(it.sim.run_until([&] { return it.votes(id); }, 30s));
    }
}

TEST_CASE("members that start at any times form one cluster by majority") {
  seed_range{"bootstrap", 20}.run([](uint64_t seed) {
    new_cluster it{seed, 3 + seed % 3};
    auto& sim = it.sim;
    for (auto id : sim.ids())
      sim.at(sim.now() + sim.rng()() % 15'000 * 1ms,
             [&sim, id] { sim.start(id); });
    sim.run_for(16s);
    for (auto id : sim.ids())
      CHECK(sim.run_until([&] { return it.votes(id); }, 30s));
    CHECK(it.led().size() == 1);
  });
}

TEST_CASE("a member that has helped to choose a cluster founds no other one") {
  new_cluster it{1, 5};
  auto& sim = it.sim;
  auto ids = sim.ids();
  for (size_t i : {0, 1, 2})
    sim.start(ids[i]);
  REQUIRE(sim.run_until([&] { return bool{sim.disk(ids[0]).cluster()}; }, 30s));
  for (size_t i : {0, 1})
    for (size_t j : {2, 3, 4})
      it.cut_between(ids[i], ids[j]);
  sim.crash(ids[2], crash_kind::process);
  it.start_the_rest();
  // The last three are a majority, and have not heard that the cluster has formed.
  sim.run_for(30s);
  auto chosen = sim.disk(ids[0]).cluster();
  for (auto id : ids)
    CHECK((!sim.disk(id).cluster() || sim.disk(id).cluster() == chosen));
  sim.network().mend_all();
  for (auto id : ids)
    CHECK(sim.run_until([&] { return it.votes(id); }, 60s));
  CHECK(it.led() == std::set{chosen});
}

TEST_CASE(
  "a majority without directories bootstraps nothing beside a survivor") {
  new_cluster it{1, 5};
  it.start_the_rest();
  it.write(server_id{5});
  it.sim.crash(server_id{1}, crash_kind::process);
  for (auto id : {server_id{2}, server_id{3}, server_id{4}}) {
    it.sim.crash(id, crash_kind::process);
    it.sim.wipe(id);
    it.sim.start(id);
  }
  it.sim.run_for(30s);
  CHECK_FALSE(it.sim.disk(server_id{2}).cluster());
}
