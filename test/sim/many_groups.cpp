// 100 groups on five nodes, each with members of its own, under faults.

#include "fixtures/sim_fixture.hpp"

#include "caf/raft/testing/linearizability.hpp"
#include "seeds.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <vector>

using namespace caf::raft;
using namespace caf::raft::testing;
using namespace std::chrono_literals;

namespace {

constexpr uint64_t node_count = 5;
constexpr uint64_t group_count = 100;

/// Three of the nodes begin each group, and a fourth one can replace the first.
std::vector<server_id> four_nodes_of(group_id group) {
  auto stride = group.value / node_count % (node_count - 1) + 1;
  std::vector<server_id> result;
  for (uint64_t i = 0; i < 4; ++i)
    result.emplace_back((group.value + i * stride) % node_count + 1);
  return result;
}

/// Clients and faults. Most groups are idle most of the time, so faults find them
/// asleep, falling asleep and awake.
class many_groups {
public:
  explicit many_groups(uint64_t seed) : sim(settings_for(seed)) {
    sim.start_all();
  }

  /// Lets clients work beside one fault, which ends afterwards.
  void run_round() {
    for (auto i = 0; i < 40; ++i)
      sim.at(sim.now() + up_to(3s),
             [this, group = any_group()] { run_operations(group, 3); });
    for (auto i = 0; i < 3; ++i)
      sim.at(sim.now() + up_to(3s), [this] { move(any_group()); });
    sim.run_for(up_to(1500ms));
    begin_fault(any_node(), any_node());
    sim.run_for(up_to(4s));
    end_faults();
    sim.run_for(up_to(2s));
  }

  /// Checks that the group serves, and that all its members have its log.
  void check(group_id group) {
    CAPTURE(group.value);
    auto leader = elected(sim, group);
    auto& operations = histories_[group];
    submit(group, leader, testing::operation{}, [] {});
    REQUIRE(sim.run_until([&] { return sim.open_requests() == 0; }, 10s));
    CHECK(operations.back().result <= op_result::absent);
    auto report = check_linearizability(operations);
    CHECK_MESSAGE(report.result == verdict::linearizable, report.explanation);
    auto members = newest_members(sim.disk(leader), group).value;
    for (auto& x : members->members)
      CHECK(sim.rules().is_current(sim.disk(x.id), group));
    moved += core::is_voter(*members, four_nodes_of(group).back()) ? 1 : 0;
    for (auto id : sim.ids())
      if (std::ranges::count(four_nodes_of(group), id) == 0)
        CHECK(sim.disk(id).find(group) == nullptr);
  }

  size_t messages = 0;
  size_t done = 0;
  size_t moved = 0;
  sim_cluster sim;

private:
  cluster_settings settings_for(uint64_t seed) {
    auto result = seeded(seed);
    result.members = node_count;
    result.write_through = seed % 2 == 0;
    result.group.snapshot_entries = 8;
    // Otherwise balance could go on a minute later, when all groups have to sleep.
    result.group.transfer_hold = 2s;
    result.groups.clear();
    for (group_id id{1}; id.value <= group_count; ++id) {
      auto nodes = four_nodes_of(id);
      result.groups.push_back(id);
      result.nodes_of[id] = {.members = {nodes.begin(), nodes.end() - 1},
                             .spare = {nodes.back()}};
    }
    result.events = [this](const run_event& x) {
      messages += std::holds_alternative<message_sent>(x.what) ? 1 : 0;
    };
    return result;
  }

  timespan up_to(timespan limit) {
    return limit * static_cast<int64_t>(sim.rng()() % 1000) / 1000;
  }

  group_id any_group() {
    return group_id{sim.rng()() % group_count + 1};
  }

  server_id any_node() {
    return server_id{sim.rng()() % node_count + 1};
  }

  /// Returns a node that runs the group; none if the chosen one is down.
  server_id any_node_of(group_id group) {
    auto id = four_nodes_of(group)[sim.rng()() % 4];
    return sim.is_up(id) ? id : server_id{};
  }

  void run_operations(group_id group, int left) {
    auto at = any_node_of(group);
    if (left == 0 || !at)
      return;
    testing::operation x;
    if (sim.rng()() % 3 != 0) {
      x.kind = op_kind::put;
      x.value = fmt::format("v{}", histories_[group].size());
    }
    submit(group, at, x, [=, this] {
      sim.at(sim.now() + up_to(300ms),
             [=, this] { run_operations(group, left - 1); });
    });
  }

  void submit(group_id group, server_id at, testing::operation x,
              const sim_cluster::action& then) {
    auto index = histories_[group].size();
    x.client = index;
    x.key = "key";
    x.invoked = ticks();
    histories_[group].push_back(x);
    sim.submit(at, group, kind_of(x), payload_of(x), 2s,
               [=, this](const outcome& result) {
                 auto& y = histories_[group][index];
                 take_answer(y, result.code, result.answer);
                 if (y.result != op_result::unknown)
                   y.returned = ticks();
                 done += result.code == errc::none ? 1 : 0;
                 then();
               });
  }

  uint64_t ticks() const {
    return static_cast<uint64_t>(sim.now().time_since_epoch().count());
  }

  /// Replaces the first member by the spare node. A fault may prevent that.
  void move(group_id group) {
    auto nodes = four_nodes_of(group);
    change wanted{.kind = change_kind::set};
    for (size_t i = 1; i < nodes.size(); ++i)
      wanted.members.push_back({nodes[i], sim_cluster::address(nodes[i])});
    if (auto at = any_node_of(group))
      sim.change(at, group, wanted, true, 3s, [](const members_changed&) {});
  }

  void begin_fault(server_id x, server_id y) {
    switch (sim.rng()() % 8) {
      case 0:
        return sim.crash(x, crash_kind::process);
      case 1:
        for (auto id : std::set{x, y})
          sim.crash(id, crash_kind::power);
        return;
      case 2:
        sim.shut_down(x, 1s, [] {});
        return sim.run_for(1s);
      case 3:
        return sim.pause(x);
      case 4:
        return sim.stall_disk(x);
      case 5:
        for (auto id : sim.ids())
          sim.network().cut(x, id);
        return;
      case 6:
        sim.network().cut(x, y);
        return sim.network().cut(y, x);
      default:
        return sim.network().break_connections(x, y);
    }
  }

  void end_faults() {
    sim.network().mend_all();
    for (auto id : sim.ids()) {
      sim.resume(id);
      sim.release_disk(id);
    }
    sim.start_all();
  }

  std::map<group_id, history> histories_;
};

} // namespace

TEST_CASE("100 groups with members of their own survive faults and moves") {
  seed_range seeds{"groups", 1};
  seeds.run([&](uint64_t seed) {
    many_groups run{seed};
    for (auto round = 0; round < 8; ++round)
      run.run_round();
    run.sim.run_for(15s);
    for (auto group : run.sim.groups())
      run.check(group);
    CHECK(run.done > 400);
    CHECK(run.moved > 3);
    // Nodes that a group has left, or has never had, do not keep it awake.
    run.sim.run_for(10s);
    auto before = run.messages;
    run.sim.run_for(5s);
    CHECK(run.messages == before);
  });
}
