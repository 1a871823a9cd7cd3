// Members compare their states in simulated clusters (docs/comparing.md).

#include "caf/raft/testing/same_everywhere.hpp"
#include "caf/raft/testing/swarm_faults.hpp"
#include "kvnode/jobs/comparer.hpp"
#include "kvnode/store/comparison_rule.hpp"
#include "seeds.hpp"
#include "store/support/store_clients.hpp"

#include <doctest/doctest.h>

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <string>

using namespace kvnode;
using namespace kvnode::testing;
using namespace std::chrono_literals;

namespace {

using raft::server_id;
using raft::testing::crash_kind;
using raft::testing::fault_kind;

/// A state diverges by getting a card with this id. No answer to a client shows it, but
/// snapshots keep and spread it.
constexpr server_id stray_card{99};

/// Checks that only members with a stray card are named or rebuilt.
struct comparing_cluster {
  comparing_cluster(uint64_t seed, raft::timespan interval)
    : cluster(seed, {.age = 2s}, seen) {
    cluster.on_start = [this, interval](server_id id, store_process& x) {
      auto say = [this, id](raft::log_level level, std::string_view text) {
        if (level == raft::log_level::error)
          errors[id] += text;
      };
      start_comparer(
        x.group,
        {.interval = interval,
         .content = x.content,
         .log = {raft::log_sink{say}, ""},
         .rebuild = [this, id](auto&) { rebuild(id); },
         .is_copy = is_copy[id],
         .keep_is_copy = [this, id](bool value) { is_copy[id] = value; }});
    };
    sim.start_all();
    REQUIRE(sim.run_until([this] { return !!cluster.truth.newest(); }, 10s));
    sim.run_for(1s);
  }

  bool has_stray_card(server_id id) {
    auto x = cluster.process(id);
    return x && x->content->state()->cards.contains(stray_card);
  }

  void diverge(server_id id) {
    cluster.process(id)->content->state()->cards[stray_card]
      = {std::to_string(++strays), ""};
    had_stray_card.insert(id);
  }

  /// Then the majority may be wrong.
  bool has_spread() const {
    return 2 * had_stray_card.size() > sim.ids().size();
  }

  comparison_news news_at(server_id id) {
    auto x = cluster.process(id);
    return x ? x->content->comparisons().news() : comparison_news{};
  }

  void check_names() {
    for (auto id : sim.ids())
      if (has_stray_card(id))
        had_stray_card.insert(id);
    for (auto id : sim.ids())
      for (auto named : diverged_in(news_at(id).verdict))
        if (!had_stray_card.contains(named) && !has_spread())
          cluster.complain(fmt::format("member {} is named", named.value));
  }

  void rebuild(server_id id) {
    if (!sim.is_up(id))
      return;
    if (!has_stray_card(id) && !has_spread())
      cluster.complain(fmt::format("member {} is rebuilt in vain", id.value));
    if (!rebuilt.empty() && rebuilt.back() != id && !is_voter(rebuilt.back()))
      cluster.complain("two members are rebuilt at once");
    rebuilt.push_back(id);
    sim.at(sim.now(), [this, id] {
      if (sim.is_up(id))
        sim.crash(id, crash_kind::process);
      sim.wipe(id);
      sim.start(id);
    });
  }

  /// Whether a leader has had the present incarnation of the member as a voter.
  bool is_voter(server_id id) {
    return std::any_of(
      known_members.begin(), known_members.end(), [&](auto& conf) {
        return std::count(conf.voters.begin(), conf.voters.end(), id) > 0
               && conf.members.at(id.value - 1).incarnation
                    == sim.disk(id).incarnation();
      });
  }

  /// Notes the configurations of leaders, and checks the verdicts.
  void watch() {
    cluster.repeat(20ms, [this] {
      check_names();
      if (auto id = sim.leader(); id && sim.is_up(id))
        sim.ask_status(id, only_group, [this](const raft::status& x) {
          if (known_members.empty() || known_members.back() != *x.members.value)
            known_members.push_back(*x.members.value);
        });
      return is_watching;
    });
  }

  /// The padding lets the simulation tell this command from those of the leaders.
  void request_at(server_id id) {
    auto payload = encode_request(compare_states{});
    payload.resize(payload.size() + 8);
    sim.submit(id, only_group, raft::request_kind::command, payload, 2s,
               [](const raft::outcome&) {});
  }

  uint64_t comparisons_within(raft::timespan time) {
    std::set<raft::index_t> entries{news_at(server_id{1}).verdict.entry};
    for (auto end = sim.now() + time; sim.now() < end; sim.run_for(200ms))
      entries.insert(news_at(server_id{1}).verdict.entry);
    return entries.size() - 1;
  }

  void check_equal() {
    // A leader's snapshots may leave no state with a majority, and only the alarm.
    auto has_copies = std::ranges::any_of(is_copy,
                                          [](auto& x) { return x.second; });
    if ((has_spread() || has_copies)
        && conclusion_of(news_at(sim.leader()).verdict)
             == comparison_result::split)
      return;
    same_everywhere(sim, only_group, encode_request(describe_store{}),
                    sim.ids());
    for (auto id : sim.ids()) {
      CHECK((has_spread() || !has_stray_card(id)));
      CHECK(diverged_in(news_at(id).verdict).empty());
    }
  }

  tally seen;
  std::set<server_id> had_stray_card;
  std::vector<server_id> rebuilt;
  std::vector<raft::configuration> known_members;
  std::map<server_id, std::string> errors;
  std::map<server_id, bool> is_copy;
  int strays = 0;
  bool is_watching = true;
  store_cluster cluster;
  raft::testing::sim_cluster& sim = cluster.sim;
};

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
  x.sim.run_for(40s);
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
    REQUIRE(x.has_stray_card(third));
    CHECK(x.news_at(right).verdict.hashes.size() == 3);
    CHECK(conclusion_of(x.news_at(right).verdict) == comparison_result::split);
    x.sim.crash(third, crash_kind::process);
  }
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
