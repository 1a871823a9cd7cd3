// Compiled alone, since it registers a state machine.
//
// Scenes of the catalog on simulated nodes. sim_sharded.cpp has its swarm.

#include "caf/raft/detail/whole_state.hpp"
#include "caf/raft/explain.hpp"

#include "fixtures/refusals.hpp"
#include "fixtures/scratch_directory.hpp"
#include "fixtures/tally.hpp"

#include <deque>
#include <fstream>

namespace sharded_test {

namespace {

using in_catalog::create;
using in_catalog::move_group;

/// Has the group "a" on nodes 1 to 3, with the sum 1.
struct with_group : sharded_cluster {
  explicit with_group(in_catalog::options cfg = {}, uint64_t seed = 1)
    : sharded_cluster(std::move(cfg), 5, seed) {
    REQUIRE(*use(1, "a", add{}) == 1);
    sim.run_for(1s);
  }

  void move_to(const std::vector<uint64_t>& nodes, uint64_t at = 5) {
    call(at, move_group{"a", ids(nodes)}).value();
    settle(at);
    REQUIRE(nodes_of("a", at) == ids(nodes));
  }

  std::vector<server_id> nodes_of(const std::string& name, uint64_t at = 5) {
    return call(at, in_catalog::list{name})->at(0).nodes;
  }

  void crash(std::initializer_list<uint64_t> nodes) {
    for (auto x : nodes)
      sim.crash(server_id{x}, crash_kind::power);
  }

  /// Returns the only problem of the catalog, with its kind in front.
  std::string problem(uint64_t at = 4) {
    auto found = settle(at).problems;
    REQUIRE(found.size() <= 1);
    return found.empty()
             ? ""
             : std::string{to_string(found[0].kind)} + ": " + found[0].text;
  }

  void separate(uint64_t node, const std::vector<uint64_t>& from) {
    for (auto other : ids(from)) {
      sim.network().cut(server_id{node}, other);
      sim.network().cut(other, server_id{node});
    }
  }

  /// Keeps the leader of the catalog away from the faults of a test.
  void lead_catalog_at_node_5() {
    sim.transfer(server_id{1}, in_catalog::own_group, server_id{5}, 2s,
                 [](auto&) {});
    sim.run_for(2s);
  }

  group_id id = call(1, create{"a"})->id;
};

/// Opens "a" once, and adds one whenever the test asks for it.
struct kept_handle {
  kept_handle(sharded_cluster& in, uint64_t at, door by) : sim(in.sim) {
    in.all.spawn<tally>(
      server_id{at},
      [to = state](caf::scheduled_actor* self, const catalog_handle& catalog) {
        return serve(self, catalog, to);
      },
      by);
  }

  result_of<int64_t> add_one() const {
    state->reset();
    REQUIRE(sim.run_until([this] { return state->has_value(); }, 20s));
    return **state;
  }

  using answer = std::optional<result_of<int64_t>>;

  static task<> serve(caf::scheduled_actor* self, catalog_handle catalog,
                      std::shared_ptr<answer> to) {
    const in_catalog::open which{"a"};
    const add one;
    auto group = co_await in_actor::request(catalog, which);
    for (;;) {
      co_await in_actor::sleep_for(self, 1s);
      if (!*to)
        *to = co_await in_actor::request(*group, one);
    }
  }

  sim_cluster& sim;
  std::shared_ptr<answer> state = std::make_shared<answer>(0);
};

task<> use_once([[maybe_unused]] caf::scheduled_actor* self,
                catalog_handle catalog, int count) {
  for (auto i = 0; i < count; ++i) {
    const in_catalog::open which{std::to_string(i)};
    auto group = co_await in_actor::request(catalog, which);
    auto sum = co_await in_actor::request(*group, total{});
    CHECK(sum);
  }
}

/// Refuses a number of snapshots.
struct refusing : typed_machine<tally> {
  explicit refusing(std::shared_ptr<int> count) : left(std::move(count)) {
    // nop
  }

  std::unique_ptr<state_view> view() override {
    return (*left)-- > 0 ? nullptr : typed_machine::view();
  }

  std::shared_ptr<int> left;
};

/// Cannot begin a snapshot while the test says so.
struct postponing : typed_machine<tally_v1> {
  explicit postponing(const bool* flag) : postpones(flag) {
    // nop
  }

  std::unique_ptr<state_view> view() override {
    if (*postpones)
      throw in_machine::snapshot_postponed{"no room for a copy", true};
    return typed_machine::view();
  }

  const bool* postpones;
};

/// Keeps no snapshot ready, and writes ten bytes of one in a second.
struct slowly_saved : typed_machine<tally_v1>, in_machine::checkpoints {
  struct slow_view : state_view {
    bool read(bytes& to, size_t) override {
      return ++reads % 500 != 0 || from->read(to, 1);
    }

    std::unique_ptr<state_view> from;
    size_t reads = 0;
  };

  std::unique_ptr<state_view> view() override {
    bytes all;
    for (auto x = typed_machine::view(); x->read(all, 1000);) {
      // nop
    }
    auto result = std::make_unique<slow_view>();
    result->from = std::make_unique<whole_view>(std::move(all), 1);
    return result;
  }

  in_machine::checkpoints* own_checkpoints() override {
    return this;
  }

  std::unique_ptr<state_view> take_checkpoint() override {
    return typed_machine::view();
  }

  std::unique_ptr<state_loader> checkpoint_loader() override {
    return loader();
  }
};

/// Has room for only one loaded state.
struct cramped : slowly_saved {
  cramped(group_id own, std::set<group_id>* all) : id(own), databases(all) {
    // nop
  }

  std::unique_ptr<state_loader> loader_of_version(uint64_t version) override {
    if (!databases->insert(id).second)
      throw std::runtime_error{"the disk is full"};
    return typed_machine::loader_of_version(version);
  }

  group_id id;
  std::set<group_id>* databases;
};

/// The log of "a" begins after a checkpoint, and a snapshot takes that many seconds.
struct with_slow_snapshots : with_group {
  explicit with_slow_snapshots(size_t seconds)
    : with_group(
      {.groups = {.snapshot_entries = 4, .snapshot_keep_entries = 1}}) {
    other_machine = [](const auto&) {
      return std::make_unique<slowly_saved>();
    };
    for (auto x : sim.ids())
      restart(x);
    settle();
    for (auto i = 0; i < 10; ++i)
      use(1, "a", add{1, std::string(seconds, 'x')}).value();
    sim.run_for(1s);
  }
};

/// Throws at each command, and loads nothing, while the test says so.
struct ailing : typed_machine<tally_v1> {
  explicit ailing(const bool* flag) : throws(flag) {
    // nop
  }

  bytes apply_entry(const entry_info& entry, bytes_view command) override {
    if (*throws)
      throw std::bad_alloc{};
    return typed_machine::apply_entry(entry, command);
  }

  std::unique_ptr<state_loader> loader_of_version(uint64_t version) override {
    return *throws ? nullptr : typed_machine::loader_of_version(version);
  }

  const bool* throws;
};

/// Outlives the machines.
struct ailments {
  bool apply_throws = false;
  bool factory_throws = false;
};

/// Has the group "a" on nodes 1 to 3, with the sum 1. The machines of node 1 can fail.
struct with_ailing_node : ailments, with_group {
  explicit with_ailing_node(in_catalog::placement_rules rules = {})
    : with_group({.placement = rules, .halt_failed_groups = true}) {
    other_machine = [this](const auto&) {
      if (factory_throws)
        throw std::runtime_error{"cannot open its files"};
      return std::make_unique<ailing>(&apply_throws);
    };
    restart(server_id{1});
    settle(2);
    other_machine = nullptr;
  }
};

task<> open_and_use([[maybe_unused]] caf::scheduled_actor* self,
                    catalog_handle catalog, in_catalog::open which,
                    bool* is_done) {
  auto group = co_await in_actor::request(catalog, which);
  auto sum = co_await in_actor::request(*group, total{});
  *is_done = bool{sum};
}

task<> ask_for_cluster([[maybe_unused]] caf::scheduled_actor* self,
                       catalog_handle catalog, cluster_id* to) {
  const in_catalog::open which{"a"};
  auto group = co_await in_actor::request(catalog, which);
  auto state = co_await in_actor::request(*group, get_state{});
  *to = state->cluster;
}

struct wordy : typed_machine<tally_v1> {
  std::string describe_types() const override {
    return std::string(1 << 20, 'x');
  }
};

struct member_watcher {
  using handle
    = receiver_of<in_catalog::member_started, in_catalog::member_ended>;
  static constexpr const char* name = "test.watcher";

  member_watcher(caf::scheduled_actor*, std::string* to) : heard(to) {
    // nop
  }

  void on(const in_catalog::member_started& x) const {
    *heard += "+" + x.group.name;
  }

  void on(const in_catalog::member_ended& x) const {
    *heard += "-" + x.name;
  }

  std::string* heard;
};

task<> watch(std::string* to, caf::scheduled_actor* self,
             catalog_handle catalog) {
  in_catalog::watch_members request{
    spawn_at<member_watcher>(self->system(), placement::scheduled, to)};
  std::ignore = co_await in_actor::request(catalog, request);
  co_await in_actor::sleep_for(self, 1h);
}

task<> recover([[maybe_unused]] caf::scheduled_actor* self,
               catalog_handle catalog,
               std::optional<result_of<std::string>>* to) {
  const in_catalog::recover_here request{"a"};
  *to = co_await in_actor::request(catalog, request);
}

task<> demote([[maybe_unused]] caf::scheduled_actor* self,
              catalog_handle catalog, server_id node, int* count) {
  change wanted{change_kind::demote, {{node, {}}}};
  auto result = co_await in_actor::request(catalog, wanted);
  *count += result ? 1 : 0;
}

} // namespace

// -- members ------------------------------------------------------------------

TEST_CASE("a move ends although all nodes crash at any of its steps") {
  for (uint64_t messages = 0; messages < 2400; messages += 300) {
    CAPTURE(messages);
    with_group it{{}, messages + 1};
    it.call(1, move_group{"a", ids({3, 4, 5})}).value();
    it.sim.after(messages, [&] { it.crash({1, 2, 3, 4, 5}); });
    REQUIRE(it.sim.run_until([&] { return !it.sim.is_up(server_id{1}); }, 60s));
    it.sim.start_all();
    it.settle();
    it.check_disks();
    CHECK(it.nodes_of("a") == ids({3, 4, 5}));
    CHECK(*it.use(1, "a", add{}) == 2);
  }
}

TEST_CASE_FIXTURE(with_group, "the members of a removed group stop at once") {
  crash({3});
  sim.run_for(10s);
  call(1, in_catalog::remove{"a"}).value();
  sim.run_for(100ms);
  CHECK(all.dropped_members() == 2);
}

TEST_CASE_FIXTURE(sharded_cluster,
                  "a node that restarts does not start a group that "
                  "it has dropped") {
  // That holds up the switch of the catalog's version, at which a feed gets the state.
  sim.crash(server_id{5}, crash_kind::process);
  call(1, create{"a"}).value();
  use(1, "a", add{}).value();
  call(1, in_catalog::remove{"a"}).value();
  REQUIRE(sim.run_until([&] { return all.dropped_members() == 3; }, 5s));
  restart(server_id{2});
  // The log of the catalog still has the command that created the group.
  CHECK(call(2, in_catalog::list{})->empty());
  check_disks();
}

TEST_CASE("a simulated catalog leaves its thread free to stop real nodes") {
  sharded_cluster{}.call(1, in_catalog::list{}).value();
  caf::actor_system_config cfg;
  caf::actor_system sys{cfg};
  CHECK(
    caf::raft::detail::may_wait(sys, "stop", caf::raft::detail::all_groups));
}

TEST_CASE_FIXTURE(
  with_group, "a new group commits without waiting for an election timeout") {
  auto begin = sim.now();
  CHECK(*use(call(1, create{"b"})->nodes[0].value, "b", add{}) == 1);
  CHECK(sim.now() - begin < 250ms);
}

TEST_CASE_FIXTURE(with_group,
                  "a node with an empty directory does not count in "
                  "its groups until they have readmitted it") {
  // Only nodes 1 and 2 have the second command, and then only node 1.
  crash({3});
  sim.run_for(5s);
  REQUIRE(*use(1, "a", add{}) == 2);
  crash({1, 2});
  sim.wipe(server_id{2});
  sim.start(server_id{2});
  sim.start(server_id{3});
  call(2, in_catalog::list{}).value();
  CHECK(!use(3, "a", total{}));
  sim.start(server_id{1});
  sim.run_for(15s);
  check_disks();
  CHECK(*use(2, "a", total{}) == 2);
  CHECK(call(2, get_members{})->voters.size() == 5);
}

// -- returns ------------------------------------------------------------------

TEST_CASE_FIXTURE(with_group, "a group returns to its nodes again and again") {
  for (auto i = 0; i < 3; ++i) {
    move_to({3, 4, 5});
    move_to({1, 2, 3});
  }
  crash({3});
  sim.run_for(3s);
  CHECK(*use(1, "a", add{}) == 2);
}

TEST_CASE_FIXTURE(with_group, "a member that has returned does not vote in the "
                              "place of the former one") {
  crash({2});
  move_to({3, 4, 5});
  REQUIRE(*use(5, "a", add{}) == 2);
  move_to({1, 3, 4});
  auto& disk = sim.disk(server_id{1});
  CHECK(disk.identity_in(id).incarnation != disk.incarnation());
  sim.start(server_id{2});
  check_disks();
}

TEST_CASE_FIXTURE(with_group, "a member that has missed a return votes for the "
                              "member that has returned") {
  move_to({2, 3, 4});
  sim.run_for(1s);
  // After a restart it would not know that the removal is committed.
  separate(2, {1, 3, 4, 5});
  call(5, move_group{"a", ids({1, 2, 3})}).value();
  sim.run_for(20s);
  REQUIRE(nodes_of("a") == ids({1, 2, 3}));
  crash({3});
  // As the leader, it would need no vote.
  restart(server_id{1});
  // Otherwise the entries that were held back would arrive.
  for (auto other : ids({1, 3, 4}))
    sim.network().break_connections(server_id{2}, other);
  sim.network().mend_all();
  sim.run_for(10s);
  CHECK(*use(1, "a", add{}) == 2);
}

TEST_CASE_FIXTURE(with_group, "a move that was given up uses up no node") {
  sim.stall_disk(server_id{4});
  call(1, move_group{"a", ids({2, 3, 4})}).value();
  sim.run_for(5s);
  REQUIRE(nodes_of("a") == ids({1, 2, 3, 4}));
  move_to({1, 2, 3});
  sim.release_disk(server_id{4});
  move_to({2, 3, 4});
  CHECK(*use(4, "a", add{}) == 2);
}

// -- handles ------------------------------------------------------------------

TEST_CASE("a handle follows its group, and says when that is removed") {
  for (auto by : {door::node, door::client}) {
    with_group it;
    it.move_to({1});
    kept_handle handle{it, 1, by};
    int64_t sum = 1;
    for (uint64_t node : {1, 4, 5, 1, 2}) {
      it.move_to({node});
      CHECK(*handle.add_one() == ++sum);
    }
    it.call(2, in_catalog::remove{"a"}).value();
    it.call(2, create{"a"}).value();
    it.sim.run_for(1s);
    check_refused(handle.add_one(), errc::rejected,
                  by == door::client ? "was removed" : "has ended");
  }
}

TEST_CASE("a catalog outlives an answer that its client does not handle") {
  for (auto by : {door::node, door::client}) {
    sharded_cluster it{{}, 3};
    auto has_ended = std::make_shared<bool>(false);
    caf::actor careless;
    auto send_only = [&](auto* self, const catalog_handle& catalog) {
      catalog->attach_functor([has_ended] { *has_ended = true; });
      careless = self->system().spawn([catalog](caf::event_based_actor* x) {
        x->send(catalog, create{"a"});
        return caf::behavior{[catalog](const std::string&) {}};
      });
      return in_actor::sleep_for(self, 5s);
    };
    it.all.spawn<tally>(server_id{1}, send_only, by);
    it.sim.run_for(3s);
    CHECK(it.call(2, in_catalog::list{})->size() == 1);
    CHECK(!*has_ended);
    careless = nullptr;
  }
}

TEST_CASE("a catalog outlives a linked client that is killed") {
  for (auto by : {door::node, door::client}) {
    sharded_cluster it{{}, 3};
    auto has_ended = std::make_shared<bool>(false);
    caf::actor linked;
    auto link = [&](auto* self, const catalog_handle& catalog) {
      catalog->attach_functor([has_ended] { *has_ended = true; });
      linked = self->system().spawn([catalog](caf::event_based_actor* x) {
        x->link_to(catalog);
        return caf::behavior{[catalog](const std::string&) {}};
      });
      return in_actor::sleep_for(self, 5s);
    };
    it.all.spawn<tally>(server_id{1}, link, by);
    it.sim.run_for(1s);
    REQUIRE(linked != nullptr);
    caf::anon_send_exit(std::exchange(linked, {}), caf::exit_reason::kill);
    it.sim.run_for(1s);
    CHECK(!*has_ended);
  }
}

TEST_CASE_FIXTURE(sharded_cluster, "idle handles cause no messages") {
  constexpr auto count = 30;
  for (auto i = 0; i < count; ++i)
    call(1, create{std::to_string(i)}).value();
  auto idle_messages = [&] {
    sim.run_for(15s);
    auto before = sim.messages_handled();
    sent = 0;
    sim.run_for(10s);
    CHECK(sent == 0);
    return sim.messages_handled() - before;
  };
  auto without = idle_messages();
  for (auto by : {door::node, door::client})
    all.spawn<tally>(
      server_id{5},
      [](caf::scheduled_actor* self, const catalog_handle& catalog) {
        return use_once(self, catalog, count);
      },
      by);
  CHECK(idle_messages() < without + without / 50);
}

TEST_CASE_FIXTURE(with_group, "the handle of a client belongs to the cluster "
                              "of its catalog before any member answers") {
  move_to({1});
  crash({1});
  sim.run_for(5s);
  cluster_id found;
  all.spawn<tally>(
    server_id{5},
    [&](auto* self, const auto& catalog) {
      return ask_for_cluster(self, catalog, &found);
    },
    door::client);
  sim.run_for(5s);
  CHECK(found == call(5, get_state{})->cluster);
}

TEST_CASE("clients and nodes keep no actors for groups that are removed") {
  for (auto by : {door::client, door::node}) {
    sharded_cluster it{{}, 3};
    caf::actor_system* sys = nullptr;
    auto actors_after = [&](int count) {
      for (auto i = 0; i < count; ++i) {
        auto name = std::to_string(it.sim.messages_handled());
        it.call(1, create{name}).value();
        auto is_done = false;
        it.all.spawn<tally>(
          server_id{1},
          [&](auto* self, const auto& catalog) {
            sys = &self->system();
            return open_and_use(self, catalog, {name}, &is_done);
          },
          door::client);
        REQUIRE(it.sim.run_until([&] { return is_done; }, 20s));
        it.call(1, in_catalog::remove{name}, by).value();
      }
      it.sim.run_for(15s);
      return sys->registry().running();
    };
    auto before = actors_after(1);
    // An idle handle does not hear that another process has removed its group.
    CHECK(actors_after(20) <= before + (by == door::client ? 0 : 16));
  }
}

TEST_CASE("a connection keeps no types of groups that are removed") {
  std::string log;
  cluster_settings cfg;
  cfg.members = 2;
  cfg.log = [&](log_level, std::string_view line) { log += line; };
  auto program = program_of<tally_v1>();
  program.make = [](const auto&) { return std::make_unique<wordy>(); };
  sim_catalog all{cfg, program};
  all.settle(server_id{1}, 60s).value();
  // Together they are above the limit of a connection.
  for (auto i = 0; i < 66; ++i) {
    all.ask(server_id{1}, create{"a", ids({1})}).value();
    all.ask(server_id{1}, in_catalog::remove{"a"}).value();
    all.cluster().run_for(100ms);
  }
  CHECK(log.find("types are too large") == std::string::npos);
}

TEST_CASE("an application hears when members start and end on its node") {
  std::string heard;
  with_group it;
  it.all.spawn<tally>(server_id{1}, std::bind_front(&watch, &heard));
  it.move_to({2, 3, 4});
  it.move_to({1, 2, 3});
  it.call(1, in_catalog::remove{"a"}).value();
  it.sim.run_for(1s);
  CHECK(heard == "+a-a+a-a");
}

TEST_CASE("a removal returns when the group can serve nothing any more") {
  for (auto by : {door::node, door::client}) {
    with_group it;
    it.lead_catalog_at_node_5();
    it.call(5, create{"b", ids({3})}, by).value();
    auto time_to_remove = [&](const std::string& name) {
      auto begin = it.sim.now();
      CHECK(it.call(5, in_catalog::remove{name}, by)->id);
      return it.sim.now() - begin;
    };
    it.use(3, "b", add{}).value();
    it.separate(3, {5});
    // Node 3 hears of neither removal, but is only a minority of the first group.
    CHECK(time_to_remove("a") < 1s);
    CHECK(time_to_remove("b") >= 3s);
  }
}

// -- placement ----------------------------------------------------------------

TEST_CASE_FIXTURE(with_group, "nothing moves by itself unless the application "
                              "asks for that") {
  crash({1});
  sim.run_for(60s);
  CHECK(nodes_of("a") == ids({1, 2, 3}));
  CHECK(call(2, create{"b"})->nodes == ids({2, 4, 5}));
}

TEST_CASE("a lost node is replaced after its time, and gets its share again") {
  with_group it{{.placement = {.replace_after = 20s, .rebalance = true}}};
  for (auto* name : {"b", "c", "d", "e"})
    it.call(1, create{name}).value();
  it.crash({1});
  it.sim.run_for(18s);
  CHECK(it.nodes_of("a") == ids({1, 2, 3}));
  it.sim.run_for(6s);
  CHECK(it.settle(2).nodes.at(0).members == 0);
  it.sim.start(server_id{1});
  auto plan = it.settle(2);
  for (auto& x : plan.nodes)
    CHECK(x.members == 3);
  it.check_disks();
}

TEST_CASE("a move copies the log and the snapshot no faster than it may") {
  for (uint64_t entries : {0, 4}) {
    with_group it{
      {.groups = {.max_append_bytes = 100'000, .snapshot_entries = entries},
       .placement = {.move_bytes_per_second = 100'000}}};
    for (auto i = 0; i < 12; ++i)
      it.use(1, "a", add{1, std::string(80'000, 'x')}).value();
    auto begin = it.sim.now();
    it.move_to({1, 2, 3, 4});
    CHECK(it.sim.now() - begin > 7s);
    CHECK(it.sim.now() - begin < 15s);
  }
}

TEST_CASE("a move waits while the leader writes the snapshot for it") {
  with_slow_snapshots it{40};
  auto begin = it.sim.now();
  it.move_to({1, 2, 3, 4});
  CHECK(it.sim.now() - begin > 40s);
  CHECK(it.sim.now() - begin < 60s);
}

// -- health -------------------------------------------------------------------

TEST_CASE_FIXTURE(with_group, "a group whose majority has lost its directories "
                              "is named, and can be recovered") {
  crash({2, 3});
  for (auto node : ids({2, 3}))
    sim.wipe(node);
  sim.start_all();
  sim.run_for(15s);
  CHECK(problem()
        == "no_majority: 1 of 3 copies work; node 2 has lost its directory; "
           "node 3 has lost its directory");
  CHECK(call(4, in_catalog::get_overview{}, door::client)->problems.size()
        == 1);
  CHECK(call(1, in_catalog::recover_here{"a"})->find("may know more")
        == std::string::npos);
  CHECK(problem() == "");
  CHECK(*use(2, "a", add{}) == 2);
}

TEST_CASE_FIXTURE(with_group, "a full disk is named until it has space again") {
  sim.fill_disk(server_id{1}, 0);
  SUBCASE("its node goes on") {
    use(2, "a", add{}).value();
  }
  SUBCASE("its node restarts") {
    call(2, create{"b", ids({2})}).value();
    restart(server_id{1});
  }
  sim.run_for(15s);
  CHECK(problem().starts_with(
    "too_few_copies: 2 of 3 copies work; at node 1, the disk is full"));
  CHECK(call(2, create{"c"})->nodes.front() != server_id{1});
  sim.clear_disk(server_id{1});
  sim.run_for(10s);
  CHECK(problem() == "");
}

TEST_CASE_FIXTURE(with_group,
                  "a stuck disk is named although the catalog writes nothing") {
  move_to({1});
  sim.run_for(15s);
  sim.stall_disk(server_id{1});
  CHECK(!use(1, "a", add{}));
  sim.run_for(15s);
  auto view = call(4, in_catalog::get_overview{}).value();
  CHECK(view.nodes.at(0).health == in_catalog::node_health::cannot_store);
}

TEST_CASE_FIXTURE(with_group,
                  "a pause of a node is not taken for a stuck disk") {
  constexpr server_id slow{1};
  REQUIRE(nodes_of("a").front() == slow);
  sim.run_for(15s);
  sim.slow_disk(slow, 200ms);
  use(2, "a", add{}).value();
  sim.pause(slow);
  sim.run_for(11s);
  sim.resume(slow);
  for (auto i = 0; i < 30; ++i, sim.run_for(100ms))
    CHECK(call(4, in_catalog::get_overview{})->nodes.at(0).health
          != in_catalog::node_health::cannot_store);
}

TEST_CASE("a handle at a node with a full disk uses the other members") {
  with_group it;
  it.lead_catalog_at_node_5();
  kept_handle handle{it, 1, door::node};
  auto before = handle.add_one().value();
  it.sim.fill_disk(server_id{1}, 0);
  // Only a write shows that the disk is full.
  it.call(5, create{"b", ids({4})}).value();
  it.sim.run_for(20s);
  CHECK(handle.add_one().value() == before + 1);
}

TEST_CASE("a node with a full disk drops the groups that it no longer has") {
  std::map<group_id, int> drops;
  with_group it{{.on_drop = [&](group_id x) { ++drops[x]; }}};
  it.lead_catalog_at_node_5();
  it.sim.fill_disk(server_id{1}, 0);
  auto brief = it.call(2, create{"brief", ids({1, 2, 3})})->id;
  it.call(2, in_catalog::remove{"brief"}).value();
  SUBCASE("it is removed") {
    it.call(2, in_catalog::remove{"a"}).value();
  }
  SUBCASE("it is removed while the node is down") {
    it.crash({1});
    it.call(2, in_catalog::remove{"a"}).value();
    it.sim.start_all();
  }
  SUBCASE("it moves away") {
    it.move_to({2, 3, 4});
  }
  it.sim.run_for(20s);
  CHECK(!it.sim.disk(server_id{1}).groups().contains(it.id));
  // The commands that the node has missed must not take effect once more.
  auto before = drops[brief];
  it.sim.clear_disk(server_id{1});
  it.sim.run_for(10s);
  CHECK(drops[brief] == before);
  it.check_disks();
}

TEST_CASE(
  "a member without room for its snapshot is named until it has caught up") {
  with_group it{
    {.groups = {.snapshot_entries = 4, .snapshot_keep_entries = 1}}};
  it.lead_catalog_at_node_5();
  it.separate(3, {1, 2});
  it.sim.run_for(4s);
  for (auto i = 0; i < 30; ++i)
    it.use(1, "a", add{}).value();
  // The log has its reserve, so the node goes on following the catalog.
  it.sim.disk(server_id{3}).snapshots().fill();
  for (auto node : ids({1, 2}))
    it.sim.network().break_connections(node, server_id{3});
  it.sim.network().mend_all();
  it.sim.run_for(20s);
  CHECK(
    it.problem().starts_with("too_few_copies: 2 of 3 copies work; at node 3, "
                             "the member does not store the snapshot"));
  CHECK(*it.use(3, "a", add{}) == 32);
  it.sim.clear_disk(server_id{3});
  it.sim.run_for(15s);
  CHECK(it.problem() == "");
}

TEST_CASE_FIXTURE(
  with_group, "a broken link in an idle group is named until it works again") {
  lead_catalog_at_node_5();
  sim.run_for(15s);
  REQUIRE(problem() == "");
  std::string expected;
  SUBCASE("in one direction, between the followers") {
    auto others = ids({1, 2, 3});
    std::erase(others, sim.leader(id));
    sim.network().cut(others[1], others[0]);
    expected = "broken_link: 3 of 3 copies work; the link between nodes "
               + to_string(others[0]) + " and " + to_string(others[1])
               + " is broken";
  }
  SUBCASE("between all of its nodes") {
    separate(1, {2, 3});
    separate(2, {3});
    expected
      = "no_majority: 3 of 3 copies work; the link between nodes 1 and 2";
  }
  sim.run_for(15s);
  CHECK(problem().substr(0, expected.size()) == expected);
  sim.network().mend_all();
  sim.run_for(5s);
  CHECK(problem() == "");
}

TEST_CASE_FIXTURE(with_group, "a node names its groups that keep no leader") {
  lead_catalog_at_node_5();
  auto nodes_that_tell = [&] {
    int64_t result = 0;
    for (auto node : ids({1, 2, 3, 4, 5}))
      sim.ask_status(node, in_catalog::own_group, [&](const status& x) {
        result += std::ranges::count(explain(x), "groups_without_leader",
                                     &finding::code);
      });
    sim.run_for(100ms);
    return result;
  };
  auto slow_down = [&](timespan delay) {
    for (auto from : ids({1, 2, 3}))
      for (auto to : ids({1, 2, 3}))
        sim.network().slow_down(from, to, delay);
    sim.run_for(30s);
  };
  CHECK(nodes_that_tell() == 0);
  slow_down(1200ms);
  // The links carry bytes, so the catalog finds nothing.
  CHECK(nodes_that_tell() == 3);
  slow_down({});
  CHECK(nodes_that_tell() == 0);
}

TEST_CASE_FIXTURE(with_group, "balance leaves the catalog with its leader") {
  for (auto* name : {"b", "c", "d", "e", "f", "g", "h", "i"})
    call(1, create{name}).value();
  sim.run_for(30s);
  // Node 5 now leads more than its share, and the catalog has the lowest id.
  lead_catalog_at_node_5();
  for (auto x : ids({1, 2, 3, 4})) {
    sim.run_for(90s);
    REQUIRE(sim.leader(in_catalog::own_group) == server_id{5});
    sim.crash(x, crash_kind::process);
    sim.run_for(5s);
    sim.start(x);
  }
}

TEST_CASE("a member that only its group cannot reach is replaced") {
  with_group it{{.placement = {.replace_after = 10s}}};
  it.lead_catalog_at_node_5();
  it.separate(3, {1, 2});
  it.sim.run_for(5s);
  it.use(1, "a", add{}).value();
  it.sim.run_for(30s);
  CHECK(it.problem() == "");
  CHECK(std::ranges::count(it.nodes_of("a"), server_id{3}) == 0);
}

TEST_CASE("a node that cannot take members does not keep the groups of a lost "
          "one from healing") {
  with_group it{{.placement = {.replace_after = 10s, .max_moves = 1}}};
  it.call(1, create{"b", ids({1, 2, 3})}).value();
  it.lead_catalog_at_node_5();
  SUBCASE("its disk is full") {
    it.sim.fill_disk(server_id{4}, 0);
  }
  SUBCASE("its disk is stuck") {
    it.sim.stall_disk(server_id{4});
  }
  SUBCASE("the groups cannot reach it") {
    it.separate(4, {2, 3});
  }
  SUBCASE("it cannot make state machines") {
    it.other_machine = [](const auto&) -> std::unique_ptr<state_machine> {
      throw std::runtime_error{"cannot open its files"};
    };
    it.restart(server_id{4});
    it.other_machine = nullptr;
  }
  it.crash({1});
  it.sim.run_for(15s);
  CHECK(it.problem(5) == "");
  for (auto* name : {"a", "b"})
    CHECK(it.nodes_of(name) == ids({2, 3, 5}));
}

TEST_CASE("a member that halts by itself costs only that member") {
  scratch_directory home;
  with_ailing_node it;
  it.apply_throws = true;
  it.use(2, "a", as_client::once{}, add{}).value();
  CHECK(it.problem().starts_with("halted: 2 of 3 copies work; at node 1"));
  CHECK(*it.use(1, "a", add{}) == 3);
  CHECK(it.all.save(server_id{1}, home.path + "/backup")->at(0).problem == "");
  CHECK(*kept_handle{it, 1, door::client}.add_one() == 4);
  SUBCASE("it is mended") {
    it.apply_throws = false;
    it.call(2, in_catalog::mend_group{"a"}).value();
  }
  SUBCASE("the others are lost, and it has their entries") {
    it.crash({2, 3});
    it.sim.run_for(10s);
    it.apply_throws = false;
    it.call(1, in_catalog::recover_here{"a"}).value();
  }
  it.sim.run_for(5s);
  CHECK(it.problem() == "");
  CHECK(*it.use(1, "a", local{}, total{}) == 4);
}

TEST_CASE("a member that stays halted is replaced") {
  with_ailing_node it{{.replace_after = 20s}};
  it.apply_throws = true;
  it.use(2, "a", as_client::once{}, add{}).value();
  it.sim.run_for(25s);
  CHECK(it.problem() == "");
  CHECK(it.nodes_of("a") == ids({2, 3, 4}));
}

TEST_CASE("a factory that throws costs only its member, and is called again") {
  scratch_directory home;
  with_ailing_node it;
  it.all.save(server_id{1}, home.path + "/backup").value();
  it.factory_throws = true;
  it.call(1, create{"b", ids({1, 2, 3})}).value();
  CHECK(it.problem().ends_with("cannot open its files"));
  CHECK(*it.use(1, "b", add{}) == 1);
  CHECK(*it.use(1, "a", add{}) == 2);
  check_refused(it.all.restore(server_id{1}, home.path + "/backup",
                               {.replace = true}),
                errc::rejected, "cannot open its files");
  it.factory_throws = false;
  it.sim.run_for(15s);
  CHECK(it.problem() == "");
}

TEST_CASE_FIXTURE(
  with_group, "a factory that blocks costs only the members that wait for it") {
  all.block_factory(server_id{1});
  call(1, create{"b", ids({1, 2, 3})}).value();
  sim.run_for(12s);
  for (uint64_t at : {1, 4})
    CHECK(problem(at).starts_with("cannot_run: 2 of 3 copies work; at node 1"));
  CHECK(*use(1, "a", add{}) == 2);
  CHECK(*use(1, "b", add{}) == 1);
  SUBCASE("the group stays") {
    // nop
  }
  SUBCASE("the group is removed meanwhile") {
    call(1, in_catalog::remove{"b"}).value();
  }
  SUBCASE("the group leaves and returns meanwhile") {
    call(1, move_group{"b", ids({2, 3, 4})}).value();
    CHECK(problem() == "");
    call(1, move_group{"b", ids({1, 2, 3})}).value();
  }
  sim.run_for(3s);
  all.block_factory(server_id{1}, false);
  sim.run_for(5s);
  CHECK(problem() == "");
  check_disks();
}

TEST_CASE_FIXTURE(with_group,
                  "a member is named while its predecessor does not end") {
  all.block_factory(server_id{1});
  move_to({2, 3, 4});
  call(1, move_group{"a", ids({1, 2, 3})}).value();
  CHECK(problem().find("the former one does not end") != std::string::npos);
  all.block_factory(server_id{1}, false);
  move_to({1, 2, 3});
}

TEST_CASE("a move keeps a working copy if the new member halts") {
  with_ailing_node it;
  it.move_to({2, 3, 4});
  it.apply_throws = true;
  it.call(2, move_group{"a", ids({1, 2, 3})}).value();
  CHECK(it.problem().starts_with("move_given_up"));
  CHECK(it.nodes_of("a") == ids({2, 3, 4}));
}

TEST_CASE("an on_drop that throws is called again") {
  auto failures = 3;
  with_group it{{.on_drop = [&](group_id) {
    if (failures-- > 0)
      throw std::runtime_error{"cannot delete its files"};
  }}};
  it.call(1, in_catalog::remove{"a"}).value();
  it.sim.run_for(15s);
  CHECK(failures == -3);
  it.check_disks();
}

TEST_CASE("a group that returns does not start with half-dropped data") {
  std::optional<int> failures;
  auto drops = 0;
  with_group it{{.on_drop = [&](group_id) {
    if (failures)
      throw std::runtime_error{std::to_string(++*failures)};
    ++drops;
  }}};
  it.lead_catalog_at_node_5();
  failures = 0;
  it.move_to({2, 3, 4});
  REQUIRE(it.sim.run_until([&] { return *failures > 0; }, 10s));
  it.call(5, move_group{"a", ids({1, 2, 3, 4})}).value();
  it.sim.run_for(2s);
  it.crash({1});
  failures.reset();
  it.sim.start_all();
  it.settle(5);
  CHECK(drops == 1);
  CHECK(it.nodes_of("a") == ids({1, 2, 3, 4}));
  CHECK(*it.use(1, "a", local{}, total{}) == 1);
  it.check_disks();
}

// -- state machines -----------------------------------------------------------

TEST_CASE("a command that throws halts only its group, until it is skipped") {
  with_group it{{.halt_failed_groups = true}};
  it.call(1, create{"b", ids({1, 2, 3})}).value();
  check_refused(it.call(1, in_catalog::mend_group{"a"}), errc::rejected,
                "not halted");
  CHECK(!it.use(1, "a", add{-7}));
  check_refused(it.use(5, "a", total{}), errc::machine_failed, "halted");
  check_refused(it.use(1, "a", local{}, total{}), errc::machine_failed,
                "halted");
  CHECK(*it.use(1, "b", add{}) == 1);
  auto problem = it.settle().problems.at(0);
  CHECK(problem.name == "a");
  CHECK(problem.text.ends_with("negative"));
  // Trying again does not help here.
  it.call(4, in_catalog::mend_group{"a"}).value();
  it.sim.run_for(10s);
  CHECK(it.settle().problems.at(0).entry == problem.entry);
  check_refused(it.call(4,
                        in_catalog::mend_group{"a", {term_t{1}, index_t{2}}}),
                errc::rejected, "has not halted at");
  it.call(4, in_catalog::mend_group{"a", problem.entry}).value();
  it.sim.run_for(5s);
  CHECK(*it.use(2, "a", add{}) == 2);
  it.move_to({3, 4, 5});
  CHECK(*it.use(5, "a", local{}, total{}) == 2);
  CHECK(it.settle().problems.empty());
}

TEST_CASE_FIXTURE(with_group,
                  "a new group begins at the newest version that all "
                  "its members run") {
  for (auto node : ids({1, 2, 3}))
    update(node);
  sim.run_for(5s);
  auto newer = call(1, create{"b", ids({1, 2, 3})})->id;
  // No switch could come, since that needs all members.
  crash({(newer.value + 1) % 3 + 1});
  call(5, create{"c", ids({4, 5})}).value();
  sim.run_for(3s);
  for (auto* name : {"b", "c"})
    use(5, name, add{}).value();
  CHECK(*use(5, "b", first_version{}) == 2);
  CHECK(*use(5, "c", first_version{}) == 1);
  check_refused(call(5, move_group{"b", ids({4})}), errc::rejected, "version");
}

TEST_CASE_FIXTURE(with_group,
                  "a quiet group needs an old version until that is "
                  "dropped") {
  check_refused(call(1, in_catalog::drop_versions{2}), errc::update_pending,
                "does not run version 2");
  for (auto node : sim.ids())
    update(node);
  sim.run_for(20s);
  CHECK(settle().oldest_version == 1);
  call(1, in_catalog::drop_versions{2}).value();
  sim.run_for(5s);
  REQUIRE(settle().oldest_version == 2);
  for (auto node : sim.ids())
    update(node);
  settle();
  move_to({3, 4, 5});
  CHECK(*use(5, "a", add{}) == 2);
}

TEST_CASE_FIXTURE(with_group,
                  "a refused snapshot is asked for again, after a pause") {
  auto refusals = std::make_shared<int>(0);
  other_machine = [=](auto&) { return std::make_unique<refusing>(refusals); };
  for (auto node : sim.ids())
    update(node);
  sim.run_for(20s);
  *refusals = 1000;
  call(1, in_catalog::drop_versions{2}).value();
  sim.run_for(5s);
  CHECK(*refusals > 970);
  CHECK(settle().oldest_version == 1);
  *refusals = 0;
  sim.run_for(5s);
  CHECK(settle().oldest_version == 2);
}

// -- backups and recovery -----------------------------------------------------

TEST_CASE(
  "a backup has what was acknowledged, and names the groups that it lacks") {
  scratch_directory home;
  auto path = home.path + "/backup";
  with_group it{{.halt_failed_groups = true}};
  // More often than there are members, so that one of them has an older snapshot.
  index_t before;
  for (auto i = 0; i < 4; ++i) {
    it.use(1, "a", add{0}).value();
    auto saved = it.all.save(server_id{5}, path)->at(0).state.last.index;
    CHECK(saved > std::exchange(before, saved));
  }
  it.use(1, "a", add{1, std::string(600'000, 'x')}).value();
  it.call(1, create{"halted"}).value();
  CHECK(!it.use(1, "halted", add{-1}));
  CHECK(it.all.save(server_id{5}, path)->at(1).problem != "");
  sharded_cluster other{{}, 3};
  other.settle();
  auto report = *other.all.restore(server_id{2}, path);
  CHECK(report.restored == std::vector<std::string>{"a"});
  CHECK(report.left_out.at(0).name == "halted");
  other.settle();
  other.sim.crash(server_id{2}, crash_kind::power);
  other.sim.run_for(5s);
  CHECK(*other.use(1, "a", add{}) == 3);
  CHECK(other.all.restore(server_id{1}, path)->kept.size() == 1);
  CHECK(*other.use(1, "a", total{}) == 3);
}

TEST_CASE_FIXTURE(with_group,
                  "a restore replaces no group unless it runs all versions") {
  scratch_directory home;
  auto path = home.path + "/backup";
  move_to({3, 4, 5});
  for (auto node : ids({1, 2, 3}))
    update(node);
  sim.run_for(5s);
  call(1, create{"b", ids({1, 2, 3})}).value();
  use(1, "b", add{}).value();
  all.save(server_id{1}, path).value();
  CHECK(*use(5, "a", add{}) == 2);
  check_refused(all.restore(server_id{5}, path, {.replace = true}),
                errc::invalid_argument, "does not run version 2");
  CHECK(*use(5, "a", total{}) == 2);
  all.restore(server_id{5}, path, {.only = "a", .replace = true}).value();
  settle();
  CHECK(*use(5, "a", total{}) == 1);
}

TEST_CASE_FIXTURE(with_group, "a state may be newer than its backup says") {
  scratch_directory home;
  auto path = home.path + "/backup";
  for (auto node : ids({1, 2, 3}))
    update(node);
  sim.run_for(5s);
  all.save(server_id{1}, path).value();
  // As from a member with 0.3.0 that has switched while it took its snapshot.
  auto file = in_backup::backup_reader::open(path).value();
  auto offset = file.groups().at(0).offset;
  auto part = in_backup::decode(file.read(offset).value()).value();
  REQUIRE(std::exchange(part.group.state.version, 1) == 2);
  in_backup::writer older;
  auto text = older.add(part);
  std::ofstream{path} << text << older.finish();
  use(1, "a", add{}).value();
  check_refused(all.restore(server_id{5}, path, {.replace = true}),
                errc::rejected, "does not run version 2");
  CHECK(*use(1, "a", total{}) == 2);
  all.restore(server_id{1}, path, {.replace = true}).value();
  CHECK(*use(1, "a", total{}) == 1);
}

TEST_CASE_FIXTURE(with_group,
                  "a backup begins before its first group answers") {
  scratch_directory home;
  lead_catalog_at_node_5();
  separate(1, {2, 3});
  separate(2, {3});
  sim.at(sim.now() + 1s, [this] { crash({4}); });
  CHECK(!all.save(server_id{4}, home.path + "/backup"));
  CHECK(std::filesystem::file_size(home.path + "/backup") > 0);
}

TEST_CASE("a view that cannot begin fails the backup, but not its group") {
  scratch_directory home;
  auto postpones = true;
  with_group it;
  it.other_machine = [&](const auto&) {
    return std::make_unique<postponing>(&postpones);
  };
  for (auto x : it.sim.ids())
    it.restart(x);
  it.settle();
  auto problem = [&] {
    return it.all.save(server_id{1}, home.path + "/backup")->at(0).problem;
  };
  CHECK(problem().ends_with("no room for a copy"));
  CHECK(*it.use(1, "a", add{}) == 2);
  postpones = false;
  CHECK(problem() == "");
}

TEST_CASE("a backup does not wait for a group in which no member runs") {
  scratch_directory home;
  with_ailing_node it;
  it.factory_throws = true;
  it.call(1, create{"b", ids({1})}).value();
  it.settle();
  auto begin = it.sim.now();
  auto saved = *it.all.save(server_id{2}, home.path + "/backup");
  CHECK(saved.at(1).problem.ends_with("cannot open its files"));
  CHECK(it.sim.now() - begin < 1s);
}

namespace {

struct usage {
  bool is_stopped = false;
  size_t failed = 0;
  std::vector<int64_t> sums;
  /// The commands that a subscriber has got since the last gap.
  size_t heard = 0;
};

void listen(const group_of<tally>& group, usage* to) {
  auto who = group.home_system().spawn([to]() -> caf::behavior {
    return {[to](const applied_command&) { ++to->heard; },
            [to](commands_compacted) { to->heard = 0; }};
  });
  group->attach_functor([who] { /* keeps it alive */ });
  post_from_outside(group,
                    subscribe_applied{caf::actor_cast<applied_subscriber>(who),
                                      index_t{1}});
}

task<> keep_adding(caf::scheduled_actor* self, catalog_handle catalog,
                   bool with_once, usage* to) {
  const in_catalog::open which{"a"};
  const as_client::once once;
  const add one;
  auto group = co_await in_actor::request(catalog, which);
  listen(*group, to);
  while (!to->is_stopped) {
    result_of<int64_t> sum = 0;
    if (with_once)
      sum = co_await in_actor::request(*group, once, one);
    else
      sum = co_await in_actor::request(*group, one);
    if (sum)
      to->sums.push_back(*sum);
    else
      ++to->failed;
    co_await in_actor::sleep_for(self, 2ms);
  }
}

} // namespace

TEST_CASE(
  "a busy handle goes on after a restore, and repeats no command in doubt") {
  scratch_directory home;
  auto path = home.path + "/backup";
  for (uint64_t seed = 0; seed < 24; ++seed) {
    CAPTURE(seed);
    usage got;
    with_group it{{}, seed + 1};
    it.all.spawn<tally>(
      server_id{seed % 2 == 0 ? 2u : 5u},
      [&](caf::scheduled_actor* self, const catalog_handle& catalog) {
        return keep_adding(self, catalog, seed / 2 % 2 == 0, &got);
      },
      seed / 4 % 2 == 0 ? door::node : door::client);
    auto await_sums = [&] {
      auto wanted = got.sums.size() + 20;
      REQUIRE(it.sim.run_until([&] { return got.sums.size() >= wanted; }, 20s));
    };
    await_sums();
    it.all.save(server_id{1}, path).value();
    await_sums();
    it.all.restore(server_id{1}, path, {.replace = true}).value();
    await_sums();
    got.is_stopped = true;
    it.sim.run_for(8s);
    // The sums go back once. The new group has applied just the commands since then.
    auto back = std::ranges::is_sorted_until(got.sums);
    REQUIRE(back != got.sums.end());
    auto since = got.sums.end() - back;
    CHECK(got.sums.back() == *back + since - 1);
    CHECK(*it.use(3, "a", total{}) == got.sums.back());
    CHECK(got.failed <= 1);
    got.heard = 0;
    it.use(3, "a", add{}).value();
    CHECK(it.sim.run_until([&] { return got.heard == 1; }, 5s));
  }
}

TEST_CASE(
  "an idle handle goes on after restores, unless its group was removed") {
  scratch_directory home;
  auto path = home.path + "/backup";
  for (auto by : {door::node, door::client}) {
    with_group it;
    kept_handle handle{it, 2, by};
    CHECK(*handle.add_one() == 2);
    it.all.save(server_id{1}, path).value();
    auto restore_twice = [&] {
      for (auto i = 0; i < 2; ++i)
        it.all.restore(server_id{1}, path, {.replace = true}).value();
      it.sim.run_for(3s);
    };
    CHECK(*handle.add_one() == 3);
    restore_twice();
    // A client opens the new group before its first handle has noticed anything.
    kept_handle second{it, 2, by};
    CHECK(*second.add_one() == 3);
    CHECK(*handle.add_one() == 4);
    restore_twice();
    CHECK(*handle.add_one() == 3);
    CHECK(*second.add_one() == 4);
    it.call(2, in_catalog::remove{"a"}).value();
    restore_twice();
    check_refused(handle.add_one(), errc::rejected, "nothing was done");
  }
}

TEST_CASE("a restore that is cut short leaves the old group or the new one") {
  scratch_directory home;
  auto path = home.path + "/backup";
  std::set<int64_t> sums;
  for (uint64_t messages = 50; messages < 900; messages += 70) {
    CAPTURE(messages);
    with_group it{{}, messages};
    it.all.save(server_id{1}, path).value();
    it.use(1, "a", add{}).value();
    it.sim.after(messages, [&] { it.crash({1}); });
    std::ignore = it.all.restore(server_id{1}, path, {.replace = true});
    it.sim.run_for(5s);
    it.sim.start_all();
    it.settle();
    sums.insert(*it.use(2, "a", total{}));
  }
  CHECK(sums == std::set<int64_t>{1, 2});
}

TEST_CASE("a restored member needs no more room than the trial before it") {
  scratch_directory home;
  auto path = home.path + "/backup";
  std::set<group_id> databases;
  auto can_drop = true;
  auto drop = [&](group_id x) {
    if (!can_drop)
      throw std::runtime_error{"the files are in use"};
    databases.erase(x);
  };
  with_group it{{.members = 1, .on_drop = drop}};
  it.all.save(server_id{1}, path).value();
  it.use(1, "a", add{}).value();
  it.other_machine = [&](const auto& group) {
    return std::make_unique<cramped>(group.id, &databases);
  };
  it.restart(server_id{5});
  it.settle();
  SUBCASE("the copy of the trial is deleted") {
    it.all.restore(server_id{5}, path, {.replace = true}).value();
    CHECK(*it.use(1, "a", total{}) == 1);
  }
  SUBCASE("nothing is replaced if that fails") {
    can_drop = false;
    check_refused(it.all.restore(server_id{5}, path, {.replace = true}),
                  errc::rejected, "on_drop cannot delete");
    CHECK(*it.use(1, "a", total{}) == 2);
  }
}

TEST_CASE("a restore or recovery fails if its new member does not work") {
  scratch_directory home;
  auto path = home.path + "/backup";
  for (auto is_recovery : {false, true})
    for (std::string cause : {"the disk is full", "the files are in use"}) {
      CAPTURE(is_recovery);
      CAPTURE(cause);
      with_group it{{.halt_failed_groups = true}};
      it.lead_catalog_at_node_5();
      it.all.save(server_id{1}, path).value();
      // The replay and the trial get the machines before that of the member.
      auto before_member = is_recovery ? 2 : 1;
      std::deque<std::set<group_id>> disks;
      it.other_machine = [&](const auto& group) {
        auto& databases = disks.emplace_back();
        if (group.id != it.id && before_member-- <= 0 && !cause.empty()) {
          if (cause == "the files are in use")
            throw std::runtime_error{cause};
          databases.insert(group.id);
        }
        return std::make_unique<cramped>(group.id, &databases);
      };
      it.restart(server_id{1});
      if (is_recovery)
        it.crash({2, 3});
      it.sim.run_for(10s);
      auto why
        = is_recovery
            ? it.call(1, in_catalog::recover_here{"a"}).error()
            : it.all.restore(server_id{1}, path, {.replace = true}).error();
      CHECK(why.code == errc::machine_failed);
      CHECK(why.text.find(", but it does not work") != why.text.npos);
      CHECK(why.text.find(std::exchange(cause, "")) != why.text.npos);
      INFO("a repetition keeps the group, and does not call it good");
      auto again = it.all.restore(server_id{4}, path).value();
      CHECK(again.left_out.at(0).problem.starts_with("it exists, but it does"));
      INFO("the advice works");
      it.call(4, in_catalog::mend_group{"a"}).value();
      it.sim.run_for(10s);
      CHECK(*it.use(4, "a", total{}) == 1);
    }
}

TEST_CASE_FIXTURE(with_group,
                  "a restore waits for no group that cannot answer") {
  scratch_directory home;
  auto path = home.path + "/backup";
  lead_catalog_at_node_5();
  all.save(server_id{1}, path).value();
  CHECK(all.restore(server_id{4}, path).value().left_out.empty());
  SUBCASE("its only node is down") {
    move_to({1});
    crash({1});
  }
  SUBCASE("it has no majority") {
    crash({1, 2});
  }
  SUBCASE("its survivor has restarted, and can apply nothing") {
    move_to({1, 2, 4});
    crash({1, 2});
    restart(server_id{4});
  }
  SUBCASE("its nodes are out of reach") {
    separate(4, {1, 2, 3});
  }
  SUBCASE("only a learner is left") {
    move_to({1});
    sim.slow_disk(server_id{2}, 500ms);
    call(5, move_group{"a", ids({1, 2})}).value();
    REQUIRE(sim.run_until(
      [&] { return sim.disk(server_id{2}).groups().contains(id); }, 10s));
    crash({1});
  }
  sim.run_for(5s);
  CHECK(all.restore(server_id{4}, path)
          .value()
          .left_out.at(0)
          .problem.starts_with("it exists, but it is not known"));
}

TEST_CASE("what a factory has made for an interrupted restore is dropped") {
  scratch_directory home;
  auto path = home.path + "/backup";
  std::set<group_id> dropped;
  with_group it{{.on_drop = [&](group_id x) { dropped.insert(x); }}};
  it.all.save(server_id{1}, path).value();
  it.all.block_factory(server_id{1});
  it.sim.at(it.sim.now() + 3s, [&] { it.crash({1}); });
  CHECK(!it.all.restore(server_id{1}, path, {.replace = true}));
  it.sim.start_all();
  it.settle();
  it.all.restore(server_id{1}, path, {.replace = true}).value();
  it.settle();
  dropped.erase(it.id);
  CHECK(dropped.size() == 1);
}

TEST_CASE_FIXTURE(with_group,
                  "a group without a majority is recovered from the "
                  "member that is left") {
  check_refused(call(1, in_catalog::recover_here{"a"}), errc::rejected,
                "has a majority");
  all.ask_group<tally>(server_id{1}, "a", make_snapshot{}).value();
  use(1, "a", add{}).value();
  crash({2, 3});
  // Now it does not know that its last entry is committed.
  restart(server_id{1});
  sim.run_for(10s);
  CHECK(settle().problems.at(0).kind == in_catalog::problem_kind::no_majority);
  check_refused(call(4, in_catalog::recover_here{"a"}), errc::rejected,
                "no member");
  CHECK(call(1, in_catalog::recover_here{"a", true})->find("may be missing")
        != std::string::npos);
  CHECK(nodes_of("a") == ids({1, 2, 3}));
  call(1, in_catalog::recover_here{"a"}).value();
  CHECK(settle().problems.empty());
  CHECK(nodes_of("a") == ids({1, 4, 5}));
  sim.start_all();
  check_disks();
  CHECK(*use(2, "a", add{}) == 3);
}

TEST_CASE_FIXTURE(with_group,
                  "a member that is only cut off does not replace its group") {
  lead_catalog_at_node_5();
  separate(1, {2, 3});
  sim.run_for(10s);
  check_refused(call(1, in_catalog::recover_here{"a"}), errc::rejected,
                "has a majority on nodes that are up");
  CHECK(call(4, in_catalog::list{})->at(0).id == id);
}

TEST_CASE_FIXTURE(with_group,
                  "a recovery is refused if the majority was back meanwhile") {
  lead_catalog_at_node_5();
  crash({2, 3});
  sim.run_for(10s);
  all.block_factory(server_id{1});
  std::optional<result_of<std::string>> result;
  all.spawn<tally>(server_id{1}, [&](auto* self, const auto& catalog) {
    return recover(self, catalog, &result);
  });
  sim.run_for(1s);
  sim.start(server_id{2});
  sim.run_for(5s);
  REQUIRE(*use(2, "a", add{}) == 2);
  crash({2});
  sim.run_for(10s);
  all.block_factory(server_id{1}, false);
  sim.run_for(5s);
  check_refused(result.value(), errc::rejected, "has changed");
  call(1, in_catalog::recover_here{"a"}).value();
  CHECK(*use(1, "a", total{}) == 2);
}

TEST_CASE_FIXTURE(with_group,
                  "a node that is being retired says how to recover there") {
  lead_catalog_at_node_5();
  crash({2, 3});
  sim.run_for(10s);
  call(5, in_catalog::retire_node{server_id{1}}).value();
  for (auto dry_run : {true, false})
    check_refused(call(1, in_catalog::recover_here{"a", dry_run}),
                  errc::rejected, "retire 1 --cancel");
  call(5, in_catalog::retire_node{server_id{1}, true}).value();
  call(1, in_catalog::recover_here{"a"}).value();
  CHECK(*use(1, "a", total{}) == 1);
}

TEST_CASE("a state that cannot be loaded replaces no group") {
  scratch_directory home;
  with_ailing_node it;
  it.all.save(server_id{1}, home.path + "/backup").value();
  it.use(1, "a", add{}).value();
  it.apply_throws = true;
  check_refused(it.all.restore(server_id{1}, home.path + "/backup",
                               {.replace = true}),
                errc::rejected, "cannot load");
  CHECK(*it.use(2, "a", total{}) == 2);
  it.sim.run_for(3s);
  CHECK(it.all.dropped_members() == 1);
}

TEST_CASE_FIXTURE(with_group,
                  "a snapshot that a backup finds damaged is replaced") {
  scratch_directory home;
  auto path = home.path + "/backup";
  all.save(server_id{1}, path).value();
  sim.disk(server_id{1}).snapshots().damage(id);
  std::ignore = all.save(server_id{1}, path);
  sim.run_for(3s);
  CHECK(!sim.disk(server_id{1}).snapshots().has_damage(id));
  CHECK(all.save(server_id{1}, path)->at(0).problem == "");
}

TEST_CASE_FIXTURE(
  with_group, "a restarted node answers when its members run or are named") {
  call(1, create{"b", ids({1})}).value();
  use(1, "b", add{}).value();
  restart(server_id{1});
  all.block_factory(server_id{1});
  sim.at(sim.now() + 40s, [this] { all.block_factory(server_id{1}, false); });
  SUBCASE("for the overview") {
    CHECK(!call(1, in_catalog::get_overview{})->problems.empty());
  }
  SUBCASE("for a group that has no other member") {
    CHECK(*use(1, "b", add{}) == 2);
  }
  SUBCASE("for a backup") {
    scratch_directory home;
    CHECK(all.save(server_id{1}, home.path + "/backup")->at(1).problem == "");
  }
}

TEST_CASE("a recovery waits while its member writes a snapshot") {
  with_slow_snapshots it{12};
  it.crash({2, 3});
  it.settle();
  it.sim.run_for(5s);
  it.call(1, in_catalog::recover_here{"a"}).value();
  CHECK(*it.use(1, "a", add{}) == 12);
}

TEST_CASE("a halted group is recovered up to the entry that has halted it") {
  with_group it{{.halt_failed_groups = true}};
  CHECK(!it.use(1, "a", add{-7}));
  it.crash({2, 3});
  it.settle();
  it.sim.run_for(5s);
  it.call(1, in_catalog::recover_here{"a"}).value();
  CHECK(*it.use(1, "a", add{}) == 2);
}

TEST_CASE_FIXTURE(with_group, "a change of the nodes waits for another one") {
  auto demoted = 0;
  for (auto id : ids({4, 5}))
    all.spawn<tally>(id, [id, &demoted](auto* self, const auto& catalog) {
      return demote(self, catalog, id, &demoted);
    });
  sim.run_for(5s);
  CHECK(demoted == 2);
}

} // namespace sharded_test
