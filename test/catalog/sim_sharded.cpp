// Compiled alone, since it registers a state machine.
//
// The life of a service with 100 groups, under faults and while clients write.

#include "fixtures/scratch_directory.hpp"
#include "fixtures/tally.hpp"
#include "seeds.hpp"

#include <set>

namespace sharded_test {

namespace {

/// The commands of all clients to one group.
struct account {
  int64_t sent = 0;
  int64_t refused = 0;
  /// The sums that they were answered with.
  std::set<int64_t> sums{0};

  int64_t acknowledged() const {
    return *sums.rbegin();
  }

  bool allows(int64_t sum) const {
    return acknowledged() <= sum && sum <= sent - refused;
  }
};

/// Outlives the tasks of the cluster.
struct accounts {
  std::vector<account> groups{100};
  bool clients_work = true;
};

in_catalog::options options_for(uint64_t seed) {
  in_catalog::options result;
  result.groups.snapshot_entries = seed % 3 == 0 ? 0 : 8;
  result.catalog.snapshot_entries = seed % 2 == 0 ? 0 : 200;
  result.placement
    = {.replace_after = 6s, .rebalance = true, .max_moves = 8 + seed % 24};
  result.halt_failed_groups = true;
  return result;
}

class service_life : accounts, sharded_cluster {
public:
  explicit service_life(uint64_t seed)
    : sharded_cluster(options_for(seed), 6, seed, seed % 5 < 2 ? 3 : 0) {
    for (size_t i = 0; i < groups.size(); ++i)
      call(any_node().value, in_catalog::create{std::to_string(i)}, any_door())
        .value();
    for (auto id : nodes_)
      start_client(id);
  }

  void lose_add_and_retire_nodes() {
    auto lost = take_node();
    sim.crash(lost, crash_kind::power);
    run_round();
    sim.run_for(3s);
    nodes_.push_back(*all.add_node(any_node()));
    start_client(nodes_.back());
    auto retired = take_node();
    call(any_node().value, in_catalog::retire_node{retired}, any_door())
      .value();
    run_round();
    run_round();
    await([&] {
      return std::ranges::any_of(overview().nodes, [&](auto& x) {
        return x.id == lost && x.members == 0;
      });
    });
    for (auto& x : settle(any_node().value).nodes) {
      CHECK(x.id != retired);
      CHECK((x.members == 0) == (x.id == lost));
      if (zones == 0 && x.id != lost)
        CHECK((x.members >= 54 && x.members <= 66));
    }
    sim.crash(retired, crash_kind::process);
    call(any_node().value, in_catalog::retire_node{lost}).value();
  }

  /// Groups move meanwhile.
  void update_program() {
    for (auto id : nodes_) {
      update(id);
      start_client(id);
      send_any();
      sim.run_for(up_to(2s));
    }
    await([&] {
      return bool{call(any_node().value, in_catalog::drop_versions{2})};
    });
    run_round();
    await([&] { return overview().oldest_version == 2; });
    auto id = any_node();
    update(id);
    start_client(id);
  }

  void halt_and_mend() {
    auto name = std::to_string(sim.rng()() % 4);
    await([&] {
      CHECK(!use(any_node().value, name, as_client::once{.within = 1s},
                 add{-1000}));
      return problem_of(name).has_value();
    });
    run_round();
    await([&] {
      if (auto x = problem_of(name))
        std::ignore = call(any_node().value,
                           in_catalog::mend_group{name, x->entry});
      return bool{use(any_node().value, name, total{})} && !problem_of(name);
    });
  }

  void back_up_and_restore() {
    scratch_directory home;
    auto path = home.path + "/backup";
    auto at = any_node();
    settle(at.value);
    auto before = groups;
    sim.at(sim.now() + up_to(100ms), [this, other = any_node(), at] {
      if (other != at)
        restart(other);
    });
    for (auto& x : *all.save(at, path))
      CHECK(x.problem == "");
    sharded_cluster other{options, 3, sim.rng()()};
    for (auto id : other.sim.ids())
      other.update(id);
    other.settle();
    for (size_t i = 0; i < groups.size(); i += 1 + sim.rng()() % (1 + i)) {
      other.all.restore(server_id{1}, path, {std::to_string(i)}).value();
      before[i].sent = groups[i].sent;
      CHECK(before[i].allows(*other.use(2, std::to_string(i), total{})));
    }
    other.settle();
    other.check_disks();
  }

  void check_groups() {
    clients_work = false;
    auto at = any_node().value;
    CHECK(settle(at).problems.empty());
    check_disks(at);
    for (auto& x : *call(at, in_catalog::list{}))
      CHECK(x.nodes.size() == 3);
    for (size_t i = 0; i < groups.size(); ++i) {
      CAPTURE(i);
      CHECK(
        groups[i].allows(*use(any_node().value, std::to_string(i), total{})));
    }
    CHECK(std::ranges::any_of(groups, &account::acknowledged));
  }

  void recover_group() {
    auto own = call(any_node().value, in_catalog::list{"0"})->at(0).nodes;
    sim.crash(own[1], crash_kind::power);
    sim.crash(own[2], crash_kind::power);
    await(
      [&] { return bool{call(own[0].value, in_catalog::recover_here{"0"})}; });
    CHECK(groups[0].allows(*use(own[0].value, "0", total{})));
  }

private:
  /// Lets operators work beside one fault, which ends afterwards.
  void run_round() {
    for (auto i = 0; i < 6; ++i)
      sim.at(sim.now() + up_to(3s), [this] { send_any(); });
    sim.run_for(up_to(1s));
    begin_fault();
    sim.run_for(up_to(4s));
    sim.network().mend_all();
    for (auto id : nodes_) {
      sim.release_disk(id);
      all.block_factory(id, false);
      if (!sim.is_up(id)) {
        sim.start(id);
        start_client(id);
      }
    }
    sim.run_for(3s);
  }

  void begin_fault() {
    if (sim.rng()() % 3 == 0)
      all.block_factory(any_node());
    auto x = any_node();
    switch (sim.rng()() % 8) {
      case 0:
      case 1:
        return sim.crash(x, crash_kind::process);
      case 2:
        for (auto id : std::set{x, any_node()})
          sim.crash(id, crash_kind::power);
        return;
      case 3:
        for (auto id : nodes_)
          sim.crash(id, crash_kind::power);
        return;
      case 4:
      case 5:
        return sim.stall_disk(x);
      default:
        for (auto id : sim.ids())
          sim.network().cut(x, id);
    }
  }

  /// The first groups move so often that they return to nodes.
  void send_any() {
    std::set<server_id> to;
    while (to.size() < 3)
      to.insert(any_node());
    auto choice = sim.rng()() % 6;
    if (choice == 4)
      send(in_catalog::create{"passing"});
    else if (choice == 5)
      send(in_catalog::remove{"passing"});
    else
      send(
        in_catalog::move_group{std::to_string(choice), {to.begin(), to.end()}});
  }

  template <class Request>
  void send(const Request& x) {
    all.spawn<tally>(
      any_node(),
      [x](caf::scheduled_actor* self, const catalog_handle& catalog) {
        return send_to(self, catalog, x);
      },
      any_door());
  }

  template <class Request>
  static task<> send_to([[maybe_unused]] caf::scheduled_actor* self,
                        catalog_handle catalog, Request x) {
    std::ignore = co_await in_actor::request(catalog, x);
  }

  void start_client(server_id at) {
    all.spawn<tally>(at, std::bind_front(&service_life::write, this),
                     any_door());
  }

  /// Keeps each handle for good.
  task<> write(caf::scheduled_actor* self, catalog_handle catalog) {
    std::map<size_t, group_of<tally>> handles;
    const add one;
    while (clients_work) {
      co_await in_actor::sleep_for(self, up_to(1s));
      auto among = sim.rng()() % 2 == 0 ? 4 : groups.size();
      auto i = sim.rng()() % among;
      if (!handles.contains(i)) {
        in_catalog::open which{std::to_string(i)};
        auto opened = co_await in_actor::request(catalog, which);
        if (!opened)
          continue;
        handles[i] = *opened;
      }
      auto& x = groups[i];
      auto before = x.acknowledged();
      ++x.sent;
      auto sum = co_await in_actor::request(handles[i], as_client::once{}, one);
      if (sum && (*sum <= before || !x.sums.insert(*sum).second))
        sim.rules().complain("a group has lost a command");
      if (!sum && !sum.error().operation.session
          && sum.error().code != errc::outcome_unknown)
        ++x.refused;
    }
  }

  in_catalog::overview overview() {
    return *call(any_node().value, in_catalog::get_overview{}, any_door());
  }

  std::optional<in_catalog::group_problem> problem_of(const std::string& name) {
    auto plan = overview();
    for (auto& x : plan.problems)
      if (x.name == name && x.kind == in_catalog::problem_kind::halted)
        return x;
    return std::nullopt;
  }

  void await(const std::function<bool()>& holds) {
    for (auto end = sim.now() + 90s; !holds(); sim.run_for(500ms))
      if (sim.now() > end)
        throw std::runtime_error{"a step does not end"};
  }

  timespan up_to(timespan limit) {
    return limit * static_cast<int64_t>(sim.rng()() % 1000) / 1000;
  }

  server_id any_node() {
    return nodes_[sim.rng()() % nodes_.size()];
  }

  server_id take_node() {
    auto result = any_node();
    std::erase(nodes_, result);
    return result;
  }

  door any_door() {
    return sim.rng()() % 2 == 0 ? door::node : door::client;
  }

  /// Those that are neither lost nor retired.
  std::vector<server_id> nodes_ = sim.ids();
};

} // namespace

TEST_CASE("a service with 100 groups looks after itself under faults") {
  seed_range{"catalog", 2}.run([](uint64_t seed) {
    service_life life{seed};
    auto done = 0;
    for (auto step :
         {&service_life::lose_add_and_retire_nodes,
          &service_life::update_program, &service_life::halt_and_mend,
          &service_life::back_up_and_restore, &service_life::check_groups,
          &service_life::recover_group}) {
      try {
        (life.*step)();
        ++done;
      } catch (const std::runtime_error& x) {
        throw std::runtime_error{"step " + std::to_string(done + 1) + ": "
                                 + x.what()};
      }
    }
  });
}

} // namespace sharded_test
