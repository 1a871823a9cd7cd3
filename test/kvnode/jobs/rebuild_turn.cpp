#include "kvnode/jobs/rebuild_turn.hpp"

#include <doctest/doctest.h>

#include <chrono>

using namespace caf::raft;
using namespace std::chrono_literals;

namespace {

/// A member of three voters that are all connected.
status healthy(uint64_t id) {
  configuration members;
  status result;
  for (uint64_t i = 1; i <= 3; ++i) {
    members.voters.emplace_back(i);
    if (i != id)
      result.symptoms.connections.push_back({server_id{i}, {}, true, {}});
  }
  result.id = server_id{id};
  result.leader = server_id{1};
  result.members.value = std::make_shared<configuration>(members);
  result.symptoms.election_timeout = 1s;
  return result;
}

} // namespace

TEST_CASE("a damaged member stays while the others need it") {
  auto member = healthy(2);
  REQUIRE(kvnode::is_dispensable(member));
  auto members = *member.members.value;
  SUBCASE("another one is down") {
    member.symptoms.connections[1].connected = false;
  }
  SUBCASE("another one is connected, but does not answer its leader") {
    member.peers.push_back({server_id{3}, {}, {}, "replicate", 2s});
  }
  SUBCASE("another one needs a snapshot") {
    member.peers.push_back({server_id{3}, {}, {}, "snapshot"});
  }
  SUBCASE("another one is being readmitted") {
    members.voters.pop_back();
  }
  SUBCASE("the voters are changing") {
    members.outgoing = members.voters;
  }
  SUBCASE("the configuration is not committed") {
    member.members.index = member.commit_index + 1;
  }
  SUBCASE("there is no leader") {
    member.leader = {};
  }
  member.members.value = std::make_shared<configuration>(members);
  CHECK(!kvnode::is_dispensable(member));
}

TEST_CASE("two damaged members never leave within two election timeouts") {
  auto first_chance = [](uint64_t id, timespan timeout, timespan found) {
    auto member = healthy(id);
    member.symptoms.election_timeout = timeout;
    kvnode::rebuild_turn turn;
    auto now = found;
    while (now < 60s && !turn.has_come(member, wall_time{now}))
      now += 50ms;
    CHECK(now - found > 2 * timeout);
    CHECK(now - found <= 24s);
    return now;
  };
  for (auto other : {300ms, 1000ms, 1700ms, 2200ms})
    for (timespan x = 0s; x < 18s; x += 700ms)
      for (timespan y = 0s; y < 18s; y += 700ms)
        CHECK(
          std::chrono::abs(first_chance(1, 1s, x) - first_chance(2, other, y))
          > 2 * std::max<timespan>(1s, other));
}

TEST_CASE("a damaged member does not wait for a clock that was ahead") {
  auto member = healthy(2);
  kvnode::rebuild_turn turn;
  turn.has_come(member, wall_time{24h});
  timespan now = 0s;
  while (now < 60s && !turn.has_come(member, wall_time{now}))
    now += 50ms;
  CHECK(now <= 24s);
}

TEST_CASE("a damaged leader stays while the disk of a follower hangs") {
  auto leader = healthy(1);
  leader.peers = {{server_id{2}, {}, {}, "replicate"},
                  {server_id{3}, {}, {}, "replicate"}};
  auto leaves = [&](timespan hangs_after) {
    kvnode::rebuild_turn turn;
    for (timespan now = 0s; now < 1min; now += 50ms) {
      if (now < hangs_after)
        leader.peers[1].match_index = leader.commit_index;
      leader.peers[0].match_index = ++leader.commit_index;
      if (turn.has_come(leader, wall_time{now}))
        return true;
    }
    return false;
  };
  CHECK(!leaves(0s));
  // Its turn comes after 18 s.
  CHECK(!leaves(15s));
  CHECK(leaves(1min));
}
