// Compiled alone, since it registers a state machine.
//
// The catalog on five simulated nodes, under faults. The invariants of Raft are checked
// for its groups, too.

#include "catalog_counter.hpp"
#include "sim_fixture.hpp"

#include "caf/raft/core/messages.hpp"
#include "caf/raft/node.hpp"
#include "caf/raft/node/catalog_actor.hpp"
#include "seeds.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <tuple>

namespace catalog_test {

namespace {

using namespace caf::raft;
using namespace caf::raft::testing;
using namespace std::chrono_literals;

using in_catalog::group_info;
using in_catalog::own_group;

/// Sends one request, and passes on the answer, or null after an error.
template <class Answer>
struct one_request {
  using handle = receiver_of<stopped>;
  static constexpr const char* name = "test.request";

  one_request(caf::scheduled_actor* self, const caf::actor& to,
              const caf::message& request,
              const std::function<void(const Answer*)>& then) {
    auto id = self->new_request_id(caf::message_priority::normal);
    self->add_multiplexed_response_handler(
      id.response_id(),
      caf::behavior{[then](const Answer& x) { then(&x); },
                    [then](const caf::error&) { then(nullptr); }});
    to->enqueue(caf::raft::detail::parcel_from(self->ctrl(), id, request),
                self->context());
  }

  void on(stopped) {
    // nop
  }
};

class catalog_run {
public:
  /// @param snapshot_entries Of the catalog's own group; zero: it has no snapshots.
  catalog_run(uint64_t seed, uint64_t snapshot_entries)
    : sim(settings_for(seed, snapshot_entries)) {
    for (auto id : sim.ids())
      start(id);
  }

  void start(server_id id) {
    if (sim.is_up(id))
      return;
    sim.start(id);
    auto node = processes_.at(id).lock();
    std::weak_ptr alive = node;
    in_catalog::host host{{}, sim.runtime(id).actors(), stored(id)};
    host.start
      = [=, this](const group_info& group,
                  group_settings setup) -> result_of<in_catalog::started> {
      if (alive.expired())
        return failure{errc::rejected, "crashed"};
      return start_member(id, group.id, std::move(setup));
    };
    host.forget = [=, this](group_id group) {
      if (!alive.expired())
        dropped.emplace(id, sim.disk(id).incarnation(), group);
    };
    node->catalog = caf::actor_cast<in_catalog::handle_of<counter>>(
      in_catalog::spawn_catalog_actor(
        node->own.home_system(), placement::scheduled,
        typed_group<in_catalog::table>(node->own), host));
  }

  /// Sends a request to the catalog of a node. Calls `then` only after a success.
  template <class Request, class F>
  void send(server_id at, const Request& x, F then) {
    if (auto node = processes_.at(at).lock())
      send(at, node->catalog, x, then);
  }

  /// Returns the answer of the catalog, after as many attempts as needed.
  template <class Request>
  auto call(server_id at, const Request& x) {
    using answer
      = caf::raft::detail::answer_to<in_catalog::handle_of<counter>, Request>;
    auto result = std::make_shared<std::optional<answer>>();
    for (auto i = 0; i < 5 && !*result; ++i) {
      send(at, x, [result](const answer& y) { *result = y; });
      sim.run_until([&] { return result->has_value(); }, 6s);
    }
    REQUIRE(result->has_value());
    return **result;
  }

  /// Adds one to the counter of a group. Its sum never falls below one that was seen.
  void count(server_id at, const std::string& name) {
    send(at, in_catalog::open{name}, [=, this](const group_of<counter>& group) {
      send(at, group, get_state{}, [=, this](const status& x) {
        send(at, group, add{1},
             [this, id = x.group, seen = sums[x.group]](int64_t sum) {
               if (sum <= seen)
                 sim.rules().complain("a counter has lost a command");
               sums[id] = std::max(sums[id], sum);
             });
      });
    });
  }

  void move(server_id at, const std::string& name,
            const std::vector<server_id>& to) {
    change wanted{.kind = change_kind::set};
    for (auto id : to)
      wanted.members.push_back({id, sim_cluster::address(id)});
    send(at, in_catalog::open{name}, [=, this](const group_of<counter>& group) {
      send(at, group, wanted, [this](auto&) { ++moves; });
    });
  }

  /// Lets clients work beside one fault, which ends afterwards.
  void run_round() {
    for (auto i = 0; i < 20; ++i)
      sim.at(sim.now() + up_to(4s), [this] { send_any(); });
    sim.run_for(up_to(2s));
    begin_fault();
    sim.run_for(up_to(4s));
    sim.network().mend_all();
    for (auto id : sim.ids()) {
      sim.release_disk(id);
      start(id);
    }
    sim.run_for(up_to(3s));
  }

  /// Checks that all moves have ended, that each group serves at all its nodes, and
  /// that no other data is left.
  void check_settled() {
    sim.run_for(15s);
    std::map<server_id, std::set<group_id>> expected;
    for (auto& x : call(server_id{1}, in_catalog::list{})) {
      CAPTURE(x.name);
      CHECK(x.nodes.size() == 3);
      for (auto id : x.nodes) {
        expected[id].insert(x.id);
        CHECK(newest_members(sim.disk(id), x.id).value->voters == x.nodes);
        count(id, x.name);
        CHECK(sim.run_until(
          [&, before = sums[x.id]] { return sums[x.id] > before; }, 5s));
      }
    }
    for (auto id : sim.ids())
      CHECK(stored(id) == expected[id]);
  }

  void check_asleep() {
    sim.run_for(5s);
    sent.clear();
    sim.run_for(3s);
    CHECK_MESSAGE(sent.empty(), fmt::format("{}", sent));
  }

  /// The groups of the catalog that have a log on the disk of a node.
  std::set<group_id> stored(server_id id) {
    auto result = started_;
    std::erase_if(result, [&](auto x) { return !sim.disk(id).find(x); });
    return result;
  }

  std::set<std::tuple<server_id, incarnation_t, group_id>> dropped;
  std::map<group_id, int64_t> sums;
  size_t moves = 0;
  /// The number of messages within the groups of the catalog, by their names.
  std::map<std::string, size_t> sent;

private:
  /// Lives as long as the process of a node.
  struct process {
    group_actor own;
    in_catalog::handle_of<counter> catalog{};
  };

  cluster_settings settings_for(uint64_t seed, uint64_t snapshot_entries) {
    auto result = seeded(seed);
    result.members = 5;
    result.groups = {own_group};
    result.group.snapshot_entries = snapshot_entries;
    result.use<in_catalog::table>();
    result.events = [this](const run_event& x) {
      if (auto* y = std::get_if<message_sent>(&x.what);
          y && y->group != own_group)
        ++sent[core::name_of(y->body)];
    };
    result.application = [this](server_id id, group_id, const group_actor& x) {
      auto node = std::make_shared<process>(process{x});
      processes_[id] = node;
      return node;
    };
    return result;
  }

  in_catalog::started start_member(server_id id, group_id group,
                                   group_settings setup) {
    if (dropped.contains({id, sim.disk(id).incarnation(), group}))
      sim.rules().complain(fmt::format("node {} starts a member of group {} "
                                       "that it has dropped",
                                       id.value, group.value));
    started_.insert(group);
    sim.disk(id).set_initial(group, setup.initial);
    setup.group = group;
    setup.cfg.snapshot_entries = 8;
    setup.machine = std::make_unique<typed_machine<counter>>();
    group_actor x = sim.runtime(id).add_group(std::move(setup));
    return {x, caf::make_message(typed_group<counter>(x))};
  }

  template <class Handle, class Request, class F>
  void send(server_id at, const Handle& to, const Request& x, F then) {
    using answer = caf::raft::detail::answer_to<Handle, Request>;
    std::function on_answer = [then, node = processes_[at]](const answer* y) {
      if (y != nullptr && !node.expired())
        then(*y);
    };
    spawn_at<one_request<answer>>(to.home_system(), placement::scheduled,
                                  caf::actor_cast<caf::actor>(to),
                                  caf::make_message(x), on_answer);
  }

  void send_any() {
    auto at = any_node();
    auto name = std::to_string(sim.rng()() % 6);
    auto choice = sim.rng()() % 12;
    if (choice < 3)
      return send(at, in_catalog::create{name}, [](auto&) {});
    if (choice < 4)
      return send(at, in_catalog::remove{name}, [](auto&) {});
    if (choice < 8)
      return count(at, name);
    std::set<server_id> nodes;
    while (nodes.size() < 3)
      nodes.insert(any_node());
    move(at, name, {nodes.begin(), nodes.end()});
  }

  void begin_fault() {
    auto x = any_node();
    switch (sim.rng()() % 5) {
      case 0:
        return sim.crash(x, crash_kind::process);
      case 1:
        for (auto id : std::set{x, any_node()})
          sim.crash(id, crash_kind::power);
        return;
      case 2:
        for (auto id : sim.ids())
          sim.crash(id, crash_kind::power);
        return;
      case 3:
        return sim.stall_disk(x);
      default:
        for (auto id : sim.ids())
          sim.network().cut(x, id);
    }
  }

  timespan up_to(timespan limit) {
    return limit * static_cast<int64_t>(sim.rng()() % 1000) / 1000;
  }

  server_id any_node() {
    return server_id{sim.rng()() % 5 + 1};
  }

  std::map<server_id, std::weak_ptr<process>> processes_;
  std::set<group_id> started_;

public:
  /// Last, since its actors use the other members until they end.
  sim_cluster sim;
};

std::vector<server_id> nodes(const std::vector<uint64_t>& xs) {
  return {xs.begin(), xs.end()};
}

} // namespace

TEST_CASE("groups are created, moved and removed under faults") {
  seed_range seeds{"catalog", 2};
  size_t moves = 0;
  seeds.run([&](uint64_t seed) {
    catalog_run run{seed, seed % 2 == 0 ? 4U : 0U};
    for (auto round = 0; round < 8; ++round)
      run.run_round();
    run.check_settled();
    run.check_asleep();
    CHECK(!run.dropped.empty());
    moves += run.moves;
  });
  if (seeds.is_representative())
    CHECK(moves > seeds.size());
}

TEST_CASE("a move ends although all nodes crash at any of its steps") {
  for (uint64_t messages = 0; messages < 1200; messages += 200) {
    CAPTURE(messages);
    catalog_run run{messages + 1, 0};
    run.call(server_id{5}, in_catalog::create{"a"});
    run.sim.run_for(1s);
    run.move(server_id{1}, "a", nodes({3, 4, 5}));
    REQUIRE(run.sim.run_until([&] { return run.moves == 1; }, 5s));
    run.sim.after(messages, [&] {
      for (auto id : run.sim.ids())
        run.sim.crash(id, crash_kind::power);
    });
    REQUIRE(
      run.sim.run_until([&] { return !run.sim.is_up(server_id{1}); }, 60s));
    for (auto id : run.sim.ids())
      run.start(id);
    run.check_settled();
    CHECK(run.call(server_id{1}, in_catalog::list{}).at(0).nodes
          == nodes({3, 4, 5}));
  }
}

TEST_CASE("the members of a removed group stop without elections") {
  catalog_run run{1, 0};
  run.call(server_id{1}, in_catalog::create{"a"});
  run.sim.run_for(1s);
  run.sim.crash(server_id{3}, crash_kind::power);
  run.sim.run_for(10s);
  run.sent.clear();
  run.call(server_id{1}, in_catalog::remove{"a"});
  run.sim.run_for(100ms);
  CHECK(run.dropped.size() == 2);
  CHECK(run.sent["request_vote"] <= 2);
}

TEST_CASE("a node that restarts does not start a group that it has dropped") {
  catalog_run run{1, 0};
  run.call(server_id{1}, in_catalog::create{"a"});
  run.sim.run_for(1s);
  run.call(server_id{1}, in_catalog::remove{"a"});
  REQUIRE(run.sim.run_until([&] { return run.dropped.size() == 3; }, 5s));
  run.sim.crash(server_id{2}, crash_kind::process);
  run.start(server_id{2});
  // The log of the catalog still has the command that created the group.
  CHECK(run.call(server_id{2}, in_catalog::list{}).empty());
  run.check_settled();
}

TEST_CASE("a simulated catalog leaves its thread free to stop real nodes") {
  catalog_run{1, 0}.call(server_id{1}, in_catalog::list{});
  caf::actor_system_config cfg;
  caf::actor_system sys{cfg};
  CHECK(
    caf::raft::detail::may_wait(sys, "stop", caf::raft::detail::all_groups));
}

TEST_CASE("a new group commits without waiting for an election timeout") {
  catalog_run run{1, 0};
  auto group = run.call(server_id{1}, in_catalog::create{"a"}).id;
  run.count(server_id{1}, "a");
  CHECK(run.sim.run_until([&] { return run.sums[group] == 1; }, 200ms));
}

TEST_CASE("a node with an empty directory does not count in its groups until "
          "they have readmitted it") {
  catalog_run run{1, 0};
  auto group = run.call(server_id{1}, in_catalog::create{"a"}).id;
  run.sim.run_for(1s);
  // Only nodes 1 and 2 have the first command, and then only node 1.
  run.sim.crash(server_id{3}, crash_kind::power);
  run.sim.run_for(5s);
  run.count(server_id{1}, "a");
  REQUIRE(run.sim.run_until([&] { return run.sums[group] == 1; }, 5s));
  run.sim.crash(server_id{1}, crash_kind::power);
  run.sim.crash(server_id{2}, crash_kind::power);
  run.sim.wipe(server_id{2});
  run.start(server_id{2});
  run.start(server_id{3});
  run.call(server_id{2}, in_catalog::list{});
  run.count(server_id{3}, "a");
  run.sim.run_for(10s);
  CHECK(run.sim.disk(server_id{3}).find(group)->log.size() <= 1);
  run.start(server_id{1});
  run.check_settled();
  CHECK(run.call(server_id{2}, get_members{}).voters.size() == 5);
}

} // namespace catalog_test
