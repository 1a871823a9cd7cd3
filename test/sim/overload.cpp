// Clients that write more than the links of a cluster carry.

#include "fixtures/sim_fixture.hpp"

#include <doctest/doctest.h>

#include <map>
#include <string>
#include <vector>

using namespace caf::raft;
using namespace caf::raft::testing;
using namespace std::chrono_literals;

namespace {

constexpr group_id group{1};

/// The links from the leader, or to it, carry 128 KB a second.
struct overloaded_cluster : sim_cluster {
  std::map<errc, size_t> outcomes;

  explicit overloaded_cluster(bool to_leader, size_t members = 3,
                              uint64_t seed = 11)
    : sim_cluster(make_settings(members, seed)) {
    start_and_elect(*this);
    run_for(1s);
    auto first = leader(group);
    for (auto id : ids())
      if (id != first)
        network().limit_rate(to_leader ? id : first, to_leader ? first : id,
                             128'000);
  }

  static cluster_settings make_settings(size_t members, uint64_t seed) {
    cluster_settings result;
    result.members = members;
    result.seed = seed;
    return result;
  }

  void write(server_id at, const std::string& value) {
    submit(at, group, request_kind::command, to_bytes("put k " + value), 5s,
           [this](const outcome& x) { ++outcomes[x.code]; });
  }

  /// Writes 512 KB a second, at these members in turn.
  void write_for(timespan time, const std::vector<server_id>& at, size_t size) {
    std::string value(size, 'x');
    auto pause = timespan{1s} * static_cast<int64_t>(size) / 512'000;
    size_t turn = 0;
    for (auto end = now() + time; now() < end; run_for(pause))
      write(at[turn++ % at.size()], value);
  }
};

} // namespace

TEST_CASE("an overloaded cluster commits as much as its links carry and "
          "refuses the rest") {
  enum class clients_of { leader, follower, all } where = clients_of::all;
  size_t members = 3;
  size_t size = 64'000;
  uint64_t seed = 11;
  SUBCASE("for clients of the leader") {
    where = clients_of::leader;
  }
  SUBCASE("for clients of another member") {
    where = clients_of::follower;
  }
  SUBCASE("for clients of all members") {
    // nop
  }
  SUBCASE("for small commands at all members") {
    size = 8'000;
  }
  // Only in about half of these runs does a command reach the leader too late.
  for (uint64_t run = 1; run <= 6; ++run) {
    auto name = "for clients of seven members, run " + std::to_string(run);
    SUBCASE(name.c_str()) {
      members = 7;
      seed = run;
    }
  }
  overloaded_cluster sim{false, members, seed};
  auto first = sim.leader(group);
  auto at = sim.ids();
  if (where == clients_of::leader)
    at = {first};
  else if (where == clients_of::follower)
    at = {first == at[0] ? at[1] : at[0]};
  // Longer than any request waits. Only the second half is representative.
  sim.write_for(30s, at, size);
  sim.outcomes.clear();
  sim.write_for(30s, at, size);
  // Three quarters of what the links carry.
  CHECK(sim.outcomes[errc::none] * size > 30 * 96'000);
  CHECK(sim.outcomes[errc::overloaded] > 100);
  // The time for a commit is an estimate, which fails for a few of many small commands.
  CHECK(sim.outcomes[errc::outcome_unknown] <= (size < 64'000 ? 8 : 0));
  CHECK(sim.leader(group) == first);
  // No commands are left whose clients have given up.
  REQUIRE(sim.run_until([&] { return sim.open_requests() == 0; }, 5s));
  auto committed = sim.view(first).commit_index;
  sim.run_for(10s);
  CHECK(sim.view(first).commit_index == committed);
}

TEST_CASE("commands that queue before the answers of followers do not depose "
          "the leader") {
  overloaded_cluster sim{true};
  auto first = sim.leader(group);
  auto term = sim.view(first).term;
  // Each link would need eight seconds. While a large message arrives, its
  // sender counts as alive, but these are small.
  std::string value(1000, 'x');
  for (int i = 0; i < 1000; ++i)
    for (auto id : sim.ids())
      if (id != first) {
        sim.write(id, value);
        sim.run_for(10us);
      }
  REQUIRE(sim.run_until([&] { return sim.open_requests() == 0; }, 10s));
  CHECK(sim.leader(group) == first);
  CHECK(sim.view(first).term == term);
  CHECK(sim.outcomes[errc::none] > 200);
  CHECK(sim.outcomes[errc::overloaded] > 200);
  CHECK(sim.outcomes[errc::outcome_unknown] == 0);
}

TEST_CASE("commands whose clients have given up do not queue on a slow link") {
  overloaded_cluster sim{true};
  auto first = sim.leader(group);
  auto other = sim.ids()[first == sim.ids()[0] ? 1 : 0];
  size_t size = 0;
  SUBCASE("if each is more than the link carries in its time") {
    size = 1'000'000;
  }
  SUBCASE("if the smallest window is") {
    size = 8'000;
    sim.network().limit_rate(other, first, 8'000);
  }
  sim.write_for(120s, {other}, size);
  // The last of them may begin just in time.
  sim.run_for(15s);
  sim.outcomes.clear();
  sim.write(other, "last");
  sim.run_for(1s);
  CHECK(sim.outcomes[errc::none] == 1);
}

TEST_CASE("many reads do not clog a slow link") {
  overloaded_cluster sim{true};
  auto first = sim.leader(group);
  auto others = sim.ids();
  std::erase(others, first);
  auto readers_at = first;
  int64_t second_rate = 10'000'000;
  SUBCASE("at the leader, if one follower is slow") {
    // nop
  }
  SUBCASE("at the leader, if both are") {
    second_rate = 40'000;
  }
  SUBCASE("at the slow follower") {
    readers_at = others[0];
  }
  for (auto [id, rate] :
       {std::pair{others[0], int64_t{40'000}}, {others[1], second_rate}})
    for (auto [from, to] : {std::pair{first, id}, {id, first}}) {
      sim.network().limit_rate(from, to, rate);
      sim.network().slow_down(from, to, 5ms);
    }
  sim.run_for(3s);
  auto count = [&](const outcome& x) { ++sim.outcomes[x.code]; };
  for (int i = 0; i < 15'000; ++i) {
    sim.submit(readers_at, group, request_kind::query, to_bytes("get k"), 1s,
               count);
    if (i % 1000 == 0)
      sim.submit(others[0], group, request_kind::command, to_bytes("put k v"),
                 2s, count);
    sim.run_for(1ms);
  }
  sim.run_for(2s);
  CHECK(sim.outcomes[errc::none] == 15'015);
}
