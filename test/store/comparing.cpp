// Members compare their states in simulated clusters (docs/operate/comparing.md).

#include "caf/raft/testing/swarm_faults.hpp"
#include "seeds.hpp"
#include "store/support/comparing_cluster.hpp"
#include "store/support/incidents.hpp"
#include "store/support/store_clients.hpp"

#include <doctest/doctest.h>

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <vector>

using namespace kvnode;
using namespace kvnode::testing;
using namespace std::chrono_literals;

namespace {

using raft::server_id;
using raft::testing::crash_kind;
using raft::testing::fault_kind;

/// Seeds that are multiples of three have five members.
constexpr uint64_t three_members = 1;
constexpr uint64_t five_members = 3;

server_id follower_of(const raft::testing::sim_cluster& sim) {
  return sim.leader() == server_id{1} ? server_id{2} : server_id{1};
}

size_t run_with_faults(uint64_t seed) {
  comparing_cluster x{seed, 700ms};
  x.watch();
  store_clients clients{x.cluster};
  clients.start();
  auto plan = raft::testing::draw_plan(seed).faults;
  plan.kinds = {fault_kind::crash,   fault_kind::power,
                fault_kind::pause,   fault_kind::transfer,
                fault_kind::isolate, fault_kind::stall_disk};
  plan.usual_gap = 1500ms;
  raft::testing::swarm_faults faults{x.sim, plan};
  faults.start();
  // A minority diverges, each member again and again.
  for (int i = 0; i < 4; ++i) {
    server_id id{1 + (seed + x.cluster.draw(x.sim.ids().size() / 2)) % 3};
    if (seed % 4 != 0 && x.sim.is_up(id))
      x.diverge(id);
    x.sim.run_for(4s);
  }
  faults.stop();
  clients.stop();
  // If the faults have held up a report, the leader waits four times as long for others.
  x.sim.run_for(100s);
  x.check_equal();
  if (seed % 4 == 0)
    CHECK(x.errors.empty());
  return x.rebuilt.size();
}

} // namespace

TEST_CASE("under faults, members are rebuilt only if they have diverged") {
  seed_range seeds{"comparing", 4};
  size_t rebuilds = 0;
  seeds.run([&](uint64_t seed) { rebuilds += run_with_faults(seed); });
  MESSAGE("rebuilds: ", rebuilds);
  if (seeds.is_representative())
    CHECK(rebuilds > 0);
}

TEST_CASE("a member that has diverged is named by all, and rebuilt") {
  comparing_cluster x{three_members, 0s};
  x.watch();
  auto id = follower_of(x.sim);
  SUBCASE("a follower") {
    // nop
  }
  SUBCASE("the leader") {
    id = x.sim.leader();
  }
  x.diverge(id);
  x.request_at(id);
  x.sim.run_for(20s);
  CHECK(x.rebuilt == std::vector{id});
  CHECK(x.is_voter(id));
  x.check_equal();
  for (auto other : x.sim.ids()) {
    CHECK(x.errors[other].starts_with(
      fmt::format("The state of member {} has diverged", id.value)));
    if (other != id)
      CHECK(x.news_at(other).times_named
            == std::map{std::pair{id, uint64_t{1}}});
  }
  // The verdict is replayed.
  x.errors.clear();
  for (auto other : x.sim.ids()) {
    x.sim.crash(other, crash_kind::process);
    x.sim.start(other);
  }
  x.sim.run_for(10s);
  CHECK(x.rebuilt.size() == 1);
  CHECK(x.errors.empty());
}

TEST_CASE("two members that have diverged are rebuilt one after the other") {
  comparing_cluster x{five_members, 0s};
  x.watch();
  std::vector ids{x.sim.leader(), follower_of(x.sim)};
  for (auto id : ids)
    x.diverge(id);
  x.request_at(ids[1]);
  // The first one takes long to come back.
  REQUIRE(x.sim.run_until([&] { return !x.rebuilt.empty(); }, 5s));
  x.sim.run_for(1ms);
  x.sim.pause(ids[0]);
  x.sim.run_for(20s);
  CHECK(x.news_at(ids[1]).is_wrong);
  // As the leader, the second one would give its state to the first.
  REQUIRE(x.sim.leader() != ids[1]);
  x.sim.transfer(x.sim.leader(), only_group, ids[1], 2s, [](auto&) {});
  REQUIRE(x.sim.run_until([&] { return x.sim.leader() == ids[1]; }, 5s));
  x.sim.run_for(2s);
  CHECK(x.sim.leader() != ids[1]);
  x.sim.resume(ids[0]);
  x.sim.run_for(80s);
  CHECK(x.rebuilt == ids);
  x.check_equal();
}

TEST_CASE("a member that a restart has mended is not rebuilt") {
  comparing_cluster x{three_members, 0s};
  auto id = follower_of(x.sim);
  x.diverge(id);
  x.request_at(id);
  auto& table = x.cluster.process(x.sim.leader())->content->comparisons();
  REQUIRE(
    x.sim.run_until([&] { return !!table.progress().verdict.entry; }, 5s));
  REQUIRE(table.progress().verdict.rebuilt == id);
  x.sim.crash(id, crash_kind::process);
  x.sim.start(id);
  x.sim.run_for(20s);
  CHECK(x.rebuilt.empty());
  x.check_equal();
}

TEST_CASE("a member that had diverged serves only after a new comparison") {
  comparing_cluster x{five_members, 0s};
  x.watch();
  std::vector ids{x.sim.leader(), follower_of(x.sim)};
  auto waiting = ids[1];
  for (auto id : ids)
    x.diverge(id);
  x.request_at(waiting);
  REQUIRE(x.sim.run_until([&] { return !x.rebuilt.empty(); }, 5s));
  x.sim.run_for(1ms);
  x.sim.pause(ids[0]);
  // The leader's next comparison is minutes away then.
  x.sim.run_for(140s);
  REQUIRE(x.news_at(waiting).is_wrong);
  auto stays_wrong = false;
  SUBCASE("its snapshot is right") {
    x.cluster.process(waiting)->content->state()->member_records.erase(
      stray_record);
  }
  SUBCASE("its snapshot has the fault") {
    stays_wrong = true;
  }
  x.sim.snapshot(waiting, only_group, 5s, [](auto&) {});
  x.sim.run_for(2s);
  REQUIRE(x.is_marked[waiting]);
  x.sim.crash(waiting, crash_kind::process);
  x.sim.start(waiting);
  auto serves = [&] {
    auto process = x.cluster.process(waiting);
    return process && !process->content->comparisons().is_wrong();
  };
  CHECK(x.sim.run_until(serves, 20s) == !stays_wrong);
  CHECK(x.has_stray_record(waiting) == stays_wrong);
  CHECK(x.rebuilt == std::vector{ids[0]});
}

TEST_CASE("a verdict from before a replay does not stop members that agree") {
  comparing_cluster x{three_members, 0s};
  x.request_at(x.sim.leader());
  auto table_of = [&](server_id id) -> comparison_table& {
    return x.cluster.process(id)->content->comparisons();
  };
  auto all = [&](auto holds) {
    return std::ranges::all_of(x.sim.ids(),
                               [&](auto id) { return holds(table_of(id)); });
  };
  REQUIRE(x.sim.run_until(
    [&] { return all([](auto& y) { return y.progress().own_hash != 0; }); },
    5s));
  for (auto id : x.sim.ids()) {
    auto seen = table_of(id).progress();
    table_of(id).add(comparison_verdict{seen.entry, {}, seen.own_hash + 1});
  }
  REQUIRE(all([](auto& y) { return y.is_wrong(); }));
  x.sim.run_for(5s);
  CHECK(all([](auto& y) { return !y.is_wrong(); }));
  CHECK(x.rebuilt.empty());
}

TEST_CASE("states that differ are compared soon after a member has left") {
  comparing_cluster x{three_members, 0s};
  auto leader = x.sim.leader();
  auto wrong = follower_of(x.sim);
  server_id away{6 - wrong.value - leader.value};
  x.sim.crash(away, crash_kind::process);
  x.diverge(wrong);
  x.request_at(leader);
  // The next comparison is minutes away then.
  x.sim.run_for(300s);
  auto before = x.news_at(leader).verdict.entry;
  x.sim.change(leader, only_group,
               {.kind = raft::change_kind::remove, .members = {{away, ""}}},
               false, 5s, [](auto& y) { CHECK(y.code == raft::errc::none); });
  x.sim.run_for(10s);
  CHECK(x.news_at(leader).verdict.entry > before);
}

TEST_CASE("a member in doubt does not keep the leadership") {
  comparing_cluster x{five_members, 0s};
  x.watch();
  auto wrong = x.sim.leader();
  std::vector<server_id> others = x.sim.ids();
  std::erase(others, wrong);
  // Two right members are no majority.
  for (auto id : {others[0], others[1]})
    x.sim.crash(id, crash_kind::process);
  x.diverge(wrong);
  x.cluster.process(wrong)->content->comparisons().set_in_doubt(true);
  x.sim.run_for(10s);
  CHECK(conclusion_of(x.news_at(wrong).verdict) == comparison_result::split);
  CHECK(x.sim.leader() != wrong);
  CHECK(x.news_at(wrong).is_wrong);
}

TEST_CASE("without a majority for one hash, no member is rebuilt") {
  comparing_cluster x{three_members, 1s};
  auto id = follower_of(x.sim);
  x.sim.crash(server_id{6 - id.value - x.sim.leader().value},
              crash_kind::process);
  x.diverge(id);
  x.sim.run_for(30s);
  CHECK(conclusion_of(x.news_at(id).verdict) == comparison_result::split);
  CHECK(x.errors[id].starts_with("The states of the members differ"));
  CHECK(x.rebuilt.empty());
}

TEST_CASE("a split is compared again, even without an interval") {
  comparing_cluster x{three_members, 0s};
  auto id = follower_of(x.sim);
  server_id away{6 - id.value - x.sim.leader().value};
  x.sim.pause(away);
  x.diverge(id);
  x.request_at(id);
  REQUIRE(x.sim.run_until([&] { return x.errors.contains(id); }, 30s));
  REQUIRE(conclusion_of(x.news_at(id).verdict) == comparison_result::split);
  x.sim.resume(away);
  x.sim.run_for(80s);
  CHECK(x.rebuilt == std::vector{id});
  x.check_equal();
}

TEST_CASE("a comparison without a member of a split does not settle it") {
  comparing_cluster x{three_members, 0s};
  auto wrong = follower_of(x.sim);
  auto leader = x.sim.leader();
  server_id third{6 - wrong.value - leader.value};
  auto awaits = [&](comparison_result wanted) {
    return x.sim.run_until(
      [&] { return conclusion_of(x.news_at(leader).verdict) == wanted; }, 60s);
  };
  x.sim.crash(third, crash_kind::process);
  x.diverge(wrong);
  x.request_at(leader);
  REQUIRE(awaits(comparison_result::split));
  x.sim.crash(wrong, crash_kind::process);
  x.sim.start(third);
  REQUIRE(awaits(comparison_result::equal));
  SUBCASE("under the same leader") {
  }
  SUBCASE("under a leader that has not seen the split") {
    for (auto i = 0; i < 2; ++i) {
      raft::post_from_outside(x.cluster.process(third)->group,
                              raft::request_snapshot{.replaces_log = true});
      x.sim.run_for(100ms);
    }
    x.sim.crash(third, crash_kind::process);
    x.sim.start(third);
    x.sim.run_for(5s);
    x.sim.transfer(leader, only_group, third, 2s, [](auto&) {});
    REQUIRE(x.sim.run_until([&] { return x.sim.leader() == third; }, 5s));
  }
  auto before = x.news_at(leader).verdict.entry;
  x.sim.start(wrong);
  x.sim.run_for(60s);
  CHECK(x.news_at(leader).verdict.entry > before);
  CHECK(x.news_at(leader).verdict.hashes.size() == 3);
}

TEST_CASE("a member that has missed the end of a divergence learns of it") {
  comparing_cluster x{five_members, 0s};
  auto wrong = follower_of(x.sim);
  auto away = wrong;
  while (away == wrong || away == x.sim.leader())
    away = server_id{away.value % 5 + 1};
  auto conclusion = [&] { return conclusion_of(x.news_at(away).verdict); };
  x.diverge(wrong);
  x.request_at(wrong);
  REQUIRE(x.sim.run_until(
    [&] { return conclusion() == comparison_result::diverged; }, 30s));
  for (auto id : x.sim.ids())
    if (id != away)
      x.sim.network().cut(id, away);
  x.sim.run_for(80s);
  for (auto i = 0; i < 5; ++i) {
    x.cluster.ask(x.sim.leader(),
                  transaction{.success = {put_key{"a", std::to_string(i)}}});
    x.sim.run_for(1s);
    raft::post_from_outside(x.cluster.process(x.sim.leader())->group,
                            raft::request_snapshot{.replaces_log = true});
  }
  x.sim.network().mend_all();
  x.sim.run_for(60s);
  REQUIRE(x.cluster.process(away)->content->comparisons().progress().loads > 0);
  CHECK(conclusion() == comparison_result::equal);
}

TEST_CASE("the snapshot of a disputed member gives it no majority") {
  comparing_cluster x{three_members, 1s};
  auto wrong = x.sim.leader();
  auto right = follower_of(x.sim);
  server_id third{6 - wrong.value - right.value};
  x.sim.crash(third, crash_kind::process);
  x.diverge(wrong);
  x.sim.run_for(10s);
  raft::post_from_outside(x.cluster.process(wrong)->group,
                          raft::request_snapshot{.replaces_log = true});
  x.cluster.repeat(100ms, [&] {
    x.cluster.ask(wrong, transaction{.success = {put_key{"a", "b"}}});
    return true;
  });
  x.sim.run_for(5s);
  for (auto i = 0; i < 2; ++i) {
    x.sim.start(third);
    x.sim.run_for(20s);
    REQUIRE(x.has_stray_record(third));
    CHECK(x.news_at(right).verdict.hashes.size() == 3);
    CHECK(conclusion_of(x.news_at(right).verdict) == comparison_result::split);
    x.sim.crash(third, crash_kind::process);
  }
  CHECK(x.rebuilt.empty());
}

TEST_CASE("a value that has rotted is repaired, and no member is rebuilt") {
  comparing_cluster x{three_members, 1s};
  go_through(incident::rotten_value, x);
  CHECK(x.seen["value repaired"] > 0);
  CHECK(x.rebuilt.empty());
}

TEST_CASE("an idle cluster compares its states less often") {
  comparing_cluster x{three_members, 2s};
  x.sim.run_for(5s);
  CHECK(x.comparisons_within(48s) == 2);
  x.cluster.repeat(500ms, [&] {
    x.cluster.ask(server_id{1}, transaction{.success = {put_key{"a", "b"}}});
    return true;
  });
  auto count = x.comparisons_within(20s);
  CHECK(count >= 8);
  CHECK(count <= 11);
}

TEST_CASE("without an interval, members compare only on request") {
  comparing_cluster x{three_members, 0s};
  CHECK(x.comparisons_within(30s) == 0);
  x.request_at(server_id{2});
  CHECK(x.comparisons_within(30s) == 1);
}
