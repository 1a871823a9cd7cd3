// Compiled alone, since it registers a state machine.
//
// The catalog on nodes with real directories and connections, in this process.

#include "fixtures/catalog_counter.hpp"
#include "fixtures/refusals.hpp"
#include "fixtures/scratch_directory.hpp"

#include "../../examples/free_address.hpp"

#include "caf/raft/backup.hpp"
#include "caf/raft/node/repair.hpp"
#include "caf/raft/recovery.hpp"
#include "caf/raft/remote_catalog.hpp"
#include "caf/raft/running_groups.hpp"
#include "caf/raft/storage/directory.hpp"
#include "caf/raft/support/countdown.hpp"

#include <doctest/doctest.h>

#include <array>
#include <atomic>
#include <condition_variable>
#include <filesystem>
#include <fstream>
#include <future>
#include <mutex>
#include <set>

namespace catalog_test {

namespace {

using namespace caf::raft;
using namespace std::chrono_literals;

namespace fs = std::filesystem;

using in_catalog::group_info;

std::vector<server_id> ids(const std::vector<uint64_t>& xs) {
  return {xs.begin(), xs.end()};
}

/// Repeats a request until it holds. Each one waits for a round trip.
template <class F>
bool eventually(F holds) {
  auto deadline = std::chrono::steady_clock::now() + 60s;
  while (!holds())
    if (std::chrono::steady_clock::now() > deadline)
      return false;
  return true;
}

template <class Request>
auto until_done(const in_catalog::handle_of<counter>& to, const Request& x) {
  auto result = ask(to, x);
  eventually([&] { return result || (result = ask(to, x)); });
  return std::move(result).value();
}

/// Three initial nodes, and the places for two more.
struct cluster {
  struct config : caf::actor_system_config {
    config() {
      configure(*this);
    }
  };

  cluster() {
    options.groups.election_timeout = 300ms;
    options.groups.heartbeat_interval = 30ms;
    options.groups.request_timeout = 30s;
    options.catalog = options.groups;
  }

  void start_node(uint64_t id) {
    node_settings me{.id = server_id{id}, .members = {}};
    for (size_t i = 0; i < std::max<size_t>(id, 3); ++i)
      me.members.push_back(addresses[i].text());
    me.data_dir = directory(id);
    me.join = id > 3;
    me.bootstrap_wait = {};
    me.reserve_bytes = 16 << 20;
    me.journal_bytes = 1 << 20;
    me.max_groups = max_groups;
    adjust(me);
    nodes[id] = std::move(*node::start(sys, me));
  }

  void start(std::initializer_list<uint64_t> all) {
    for (auto id : all) {
      start_node(id);
      options.on_drop = [this, id](group_id group) {
        std::lock_guard guard{mutex};
        dropped.emplace(id, group);
        changed.notify_all();
      };
      at[id] = *nodes[id]->spawn_catalog<counter>(options);
    }
  }

  void join(uint64_t id) {
    start({id});
    change wanted{.members = {{server_id{id}, addresses[id - 1].text()}}};
    ask(at[1], wanted).value();
    REQUIRE(eventually([&] {
      ask(at[1], in_catalog::list{}).value();
      auto all = *ask(at[1], get_members{});
      return all.voters.size() == id && all.outgoing.empty();
    }));
  }

  change move_to(const std::vector<uint64_t>& all) const {
    change result{.kind = change_kind::set};
    for (auto id : all)
      result.members.push_back({server_id{id}, addresses[id - 1].text()});
    return result;
  }

  std::string directory(uint64_t id) const {
    return base.path + "/" + std::to_string(id);
  }

  /// Adds to the counter of a group. Returns the sum, or -1 after a failure.
  int64_t count(uint64_t id, const std::string& name, int64_t amount) {
    auto group = ask(at[id], in_catalog::open{name});
    auto sum = group ? ask(*group, as_client::once{}, add{amount}) : -1;
    return sum ? *sum : -1;
  }

  bool is_dropped(uint64_t id, group_id group) {
    std::unique_lock guard{mutex};
    return changed.wait_for(guard, 60s, [&] {
      return dropped.contains({id, group});
    });
  }

  /// Whether a file in the directory of a node is named after the group.
  bool has_files(uint64_t id, group_id group) const {
    std::error_code ignored;
    for (fs::recursive_directory_iterator i{directory(id), ignored}, end;
         i != end; i.increment(ignored))
      if (i->path().filename().string().find(to_string(group))
          != std::string::npos)
        return true;
    return false;
  }

  scratch_directory base;
  std::array<free_address, 5> addresses;
  in_catalog::options options;
  unsigned max_groups = 100;
  std::function<void(node_settings&)> adjust = [](node_settings&) { /* nop */ };
  std::mutex mutex;
  std::condition_variable changed;
  std::set<std::pair<uint64_t, group_id>> dropped;
  config cfg;
  caf::actor_system sys{cfg};
  std::map<uint64_t, in_catalog::handle_of<counter>> at;
  std::map<uint64_t, std::unique_ptr<node>> nodes;
};

/// Blocks when it is asked for a snapshot.
struct blocked_view : typed_machine<counter> {
  explicit blocked_view(std::shared_future<void> until)
    : released(std::move(until)) {
    // nop
  }

  bool quick() const override {
    return false;
  }

  std::unique_ptr<state_view> view() override {
    released.wait();
    return typed_machine::view();
  }

  std::shared_future<void> released;
};

} // namespace

TEST_CASE_FIXTURE(cluster, "members that were told to leave start again") {
  start({1, 2, 3});
  until_done(at[1], in_catalog::create{"a"});
  for (uint64_t id : {1, 2, 3}) {
    REQUIRE(eventually([&] { return count(id, "a", 0) == 0; }));
    CHECK(ask(until_done(at[id], in_catalog::open{"a"}), leave{}));
  }
  for (uint64_t id : {1, 2, 3})
    CHECK(eventually([&] { return count(id, "a", 0) == 0; }));
}

TEST_CASE_FIXTURE(cluster, "a group is removed with its data, also at a node "
                           "that was down, while another one runs") {
  start({1, 2, 3});
  auto a = *ask(at[1], in_catalog::create{"a"});
  CHECK(a.nodes == ids({1, 2, 3}));
  CHECK(ask(at[2], in_catalog::create{"a"})->id == a.id);
  ask(at[3], in_catalog::create{"b"}).value();
  CHECK(count(2, "b", 7) == 7);
  for (int64_t id : {1, 2, 3}) {
    CHECK(count(id, "a", 1) == id);
    ask(*ask(at[id], in_catalog::open{"a"}), make_snapshot{}).value();
    CHECK(has_files(id, a.id));
  }
  auto old = *ask(at[1], in_catalog::open{"a"});
  nodes.erase(3);
  check_refused(ask(at[3], in_catalog::list{}), errc::rejected, "ended");
  REQUIRE(
    eventually([&] { return bool{ask(at[2], in_catalog::remove{"a"})}; }));
  check_refused(ask(at[1], in_catalog::open{"a"}), errc::rejected, "no group");
  start({3});
  for (uint64_t id : {1, 2, 3}) {
    CHECK(is_dropped(id, a.id));
    CHECK(eventually(
      [&] { return ask(at[id], in_catalog::list{}) && !has_files(id, a.id); }));
  }
  CHECK(!ask(old, add{1}));
  CHECK(ask(at[3], in_catalog::create{"a"})->id > a.id);
  CHECK(count(3, "a", 1) == 1);
  nodes.clear();
  start({1, 2, 3});
  CHECK(ask(at[2], in_catalog::list{})->size() == 2);
  CHECK(count(3, "b", 1) == 8);
  CHECK(dropped.size() == 3);
}

TEST_CASE_FIXTURE(cluster, "a start finishes the deletion of a group") {
  start({1, 2, 3});
  nodes.erase(3);
  const auto gone = in_catalog::own_group + 900;
  std::ofstream{directory(3) + "/" + to_string(gone) + ".types"} << "types";
  storage::mark_drop(directory(3), gone, true);
  REQUIRE(has_files(3, gone));
  start({3});
  CHECK(is_dropped(3, gone));
  CHECK(eventually(
    [&] { return ask(at[3], in_catalog::list{}) && !has_files(3, gone); }));
}

TEST_CASE_FIXTURE(cluster,
                  "a half-dropped group is no copy, unless it has run again") {
  start({1, 2, 3});
  auto a = ask(at[1], in_catalog::create{"a"}).value().id;
  REQUIRE(count(3, "a", 1) == 1);
  nodes.erase(3);
  auto has_copy = [&] {
    auto member = offline::stopped_member::open(directory(3));
    return std::ranges::count(member.value()->groups, a,
                              &offline::stored_group::group)
           == 1;
  };
  storage::mark_drop(directory(3), a, true);
  CHECK_FALSE(has_copy());
  // As 0.3.0 does when it starts a member.
  auto name = directory(3) + "/" + to_string(a);
  fs::copy_file(name + ".dropping", name + ".types");
  CHECK(has_copy());
  start({3});
  CHECK(count(3, "a", 1) == 2);
  CHECK(!fs::exists(name + ".dropping"));
  CHECK(dropped.empty());
}

TEST_CASE_FIXTURE(cluster, "a group moves to a node that has joined, and "
                           "back") {
  start({1, 2, 3});
  auto a = *ask(at[1], in_catalog::create{"a"});
  CHECK(count(1, "a", 5) == 5);
  join(4);
  CHECK(count(4, "a", 0) == 5);
  CHECK(ask(at[2], in_catalog::create{"c", ids({4})})->nodes == ids({4}));
  CHECK(count(4, "c", 2) == 2);
  auto group = *ask(at[2], in_catalog::open{"a"});
  ask(group, move_to({2, 3, 4})).value();
  CHECK(is_dropped(1, a.id));
  CHECK(ask(at[1], in_catalog::list{"a"})->at(0).nodes == ids({2, 3, 4}));
  CHECK(count(4, "a", 1) == 6);
  CHECK(count(1, "a", 1) == 7);
  REQUIRE(eventually([&] { return bool{ask(group, move_to({1, 2, 3}))}; }));
  CHECK(is_dropped(4, a.id));
  CHECK(count(1, "a", 1) == 8);
}

TEST_CASE_FIXTURE(cluster,
                  "another process finds a group by its name, wherever "
                  "it moves") {
  start({1, 2, 3});
  uint16_t port = 0;
  for (uint64_t id : {1, 2, 3})
    port = *publish_catalog(at[id], 0, "127.0.0.1");
  config other_cfg;
  caf::actor_system other{other_cfg};
  remote_catalog<counter> catalog{other, {"127.0.0.1:" + std::to_string(port)}};
  auto a = until_done(*catalog, in_catalog::create{"a", ids({1})});
  auto group = until_done(*catalog, in_catalog::open{"a"});
  CHECK(*ask(group, as_client::once{.within = 60s}, add{2}) == 2);
  until_done(*catalog, in_catalog::move_group{"a", ids({2})});
  REQUIRE(is_dropped(1, a.id));
  CHECK(*ask(group, as_client::once{.within = 60s}, add{2}) == 4);
  check_refused(ask(*catalog, in_catalog::recover_here{"a"}), errc::rejected,
                "of a node");
  until_done(*catalog, in_catalog::remove{"a"});
  REQUIRE(is_dropped(2, a.id));
  check_refused(ask(group, as_client::once{.within = 60s}, add{2}),
                errc::rejected, "nothing was done");
}

TEST_CASE_FIXTURE(cluster, "a catalog that is killed says so, and leaves no "
                           "actor for its system to wait for") {
  start({1, 2, 3});
  auto port = *publish_catalog(at[2], 0, "127.0.0.1");
  config other_cfg;
  caf::actor_system other{other_cfg};
  remote_catalog<counter> remote{other, {"127.0.0.1:" + std::to_string(port)}};
  until_done(*remote, in_catalog::create{"a", ids({1})});
  until_done(*remote, in_catalog::open{"a"});
  until_done(at[1], in_catalog::open{"a"});
  CHECK(!nodes[1]->groups()->has_catalog_ended());
  caf::anon_send_exit(*remote, caf::exit_reason::kill);
  caf::anon_send_exit(at[1], caf::exit_reason::kill);
  caf::scoped_actor at_client{other};
  at_client->wait_for(*remote);
  caf::scoped_actor at_node{sys};
  at_node->wait_for(at[1]);
  CHECK(nodes[1]->groups()->has_catalog_ended());
  CHECK(count(2, "a", 1) == 1);
}

TEST_CASE_FIXTURE(cluster, "a halted group starts again while its nodes run") {
  options.halt_failed_groups = true;
  start({1, 2, 3});
  ask(at[1], in_catalog::create{"a"}).value();
  CHECK(count(1, "a", 5) == 5);
  auto group = *ask(at[1], in_catalog::open{"a"});
  CHECK(eventually([&] {
    return ask(group, as_client::once{.within = 500ms}, add{-1}).error().code
           == errc::machine_failed;
  }));
  // Each attempt may have left an entry.
  CHECK(eventually([&] {
    auto plan = until_done(at[2], in_catalog::get_overview{});
    for (auto& x : plan.problems)
      std::ignore = ask(at[2], in_catalog::mend_group{x.name, x.entry});
    auto sum = ask(group, as_client::once{.within = 2s}, add{0});
    return sum && *sum == 5;
  }));
}

TEST_CASE_FIXTURE(cluster,
                  "a catalog without a majority is salvaged, and a backup "
                  "adds the groups that are lost") {
  auto backup = base.path + "/backup";
  auto salvaged = base.path + "/salvaged";
  start({1, 2, 3});
  for (uint64_t id : {1, 3}) {
    ask(at[1], in_catalog::create{std::to_string(id), ids({id})}).value();
    CHECK(count(3, std::to_string(id), 5) == 5);
  }
  REQUIRE(eventually([&] { return bool{in_backup::save(*nodes[2], backup)}; }));
  CHECK(count(3, "3", 1) == 6);
  nodes.erase(3);
  // A backup that lacks a group leaves the earlier one alone.
  REQUIRE(eventually([&] {
    return !until_done(at[2], in_catalog::get_overview{}).problems.empty();
  }));
  check_refused(in_backup::save(*nodes[2], backup), errc::rejected,
                ".incomplete");
  check_refused(in_backup::salvage<counter>({directory(3)}, salvaged),
                errc::rejected, "still answers");
  check_refused(ask(at[2], in_catalog::recover_here{"3"}), errc::rejected,
                "one of the nodes 3");
  // Without a majority, a node does not show its last plan as the present one.
  CHECK(eventually([&] { return nodes[2]->groups()->overview() != nullptr; }));
  nodes.erase(1);
  CHECK(eventually([&] { return nodes[2]->groups()->overview() == nullptr; }));
  nodes.clear();
  check_refused(in_backup::salvage<counter>({directory(3)}, backup),
                errc::rejected, "Name a new file");
  check_refused(in_backup::salvage<counter>({directory(2), directory(3)},
                                            salvaged),
                errc::rejected, "are a majority");
  auto report = *in_backup::salvage<counter>({directory(3)}, salvaged);
  for (auto* part :
       {"1 are whole, 0 may lack their last writes, and 1 are lost",
        "The catalog may lack its last changes"})
    CHECK(report.text.find(part) != std::string::npos);
  for (uint64_t id : {1, 2, 3})
    fs::remove_all(directory(id));
  start({1, 2, 3});
  until_done(at[1], in_catalog::get_overview{});
  // A scheduled backup may run before the groups are restored.
  CHECK(!in_backup::save(*nodes[1], backup));
  for (auto& path : {salvaged, backup})
    REQUIRE(
      eventually([&] { return bool{in_backup::restore(*nodes[1], path)}; }));
  nodes.clear();
  start({1, 2, 3});
  CHECK(count(3, "1", 0) == 5);
  CHECK(count(3, "3", 0) == 6);
}

TEST_CASE_FIXTURE(cluster, "a node takes no backup while it starts or stops") {
  start({1, 2, 3});
  until_done(at[1], in_catalog::create{"a"});
  nodes[1] = nullptr;
  start_node(1);
  nodes[1]->spawn_group<counter>().value();
  REQUIRE(nodes[1]->groups()->is_starting());
  auto saved = in_backup::save(*nodes[1], base.path + "/backup");
  check_refused(saved, errc::no_leader, "not started its catalog");
  nodes[2]->stop({});
  check_refused(in_backup::save(*nodes[2], base.path + "/backup"),
                errc::no_leader, "is stopping");
}

TEST_CASE_FIXTURE(cluster, "salvage keeps the writes that a halted member has "
                           "stored, or says that they are missing") {
  options.halt_failed_groups = true;
  auto broken = [](const group_info&) { return counter{-1}; };
  start({2, 3});
  start_node(1);
  at[1] = *nodes[1]->spawn_catalog<counter>(options, broken);
  until_done(at[2], in_catalog::create{"a", ids({1, 2})});
  REQUIRE(eventually([&] { return count(2, "a", 0) == 0; }));
  REQUIRE(count(2, "a", 5) == 5);
  REQUIRE(eventually([&] {
    auto plan = until_done(at[1], in_catalog::get_overview{});
    return !plan.problems.empty() && plan.problems[0].entry.index;
  }));
  nodes.clear();
  auto cut = *in_backup::salvage(
    {directory(1)}, base.path + "/cut",
    caf::raft::detail::catalog_factory_of<counter>(broken));
  CHECK(cut.text.find("0 are whole, 1 may lack") != std::string::npos);
  auto path = base.path + "/whole";
  auto whole = *in_backup::salvage<counter>({directory(1)}, path);
  CHECK(whole.text.find("1 are whole") != std::string::npos);
  for (uint64_t id : {1, 2, 3})
    fs::remove_all(directory(id));
  start({1, 2, 3});
  REQUIRE(
    eventually([&] { return bool{in_backup::restore(*nodes[1], path)}; }));
  CHECK(count(1, "a", 0) == 5);
}

TEST_CASE_FIXTURE(cluster,
                  "salvage takes a majority of which a node is damaged") {
  start({1, 2, 3});
  until_done(at[1], in_catalog::create{"a", ids({1, 2})});
  REQUIRE(eventually([&] { return count(2, "a", 0) == 0; }));
  REQUIRE(eventually([&] { return count(1, "a", 0) == 0; }));
  nodes.clear();
  auto salvage = [&] {
    return in_backup::salvage<counter>({directory(1), directory(2)},
                                       base.path + "/salvaged");
  };
  CHECK(salvage().error().text.find("Start their nodes") != std::string::npos);
  std::ofstream{directory(2) + "/snapshots/5-1-1.snapshot"} << "damaged";
  CHECK(salvage());
}

TEST_CASE_FIXTURE(cluster,
                  "groups outside of a catalog are restored as a new cluster") {
  auto backup = base.path + "/backup";
  node_settings me{.members = {addresses[0].text()},
                   .data_dir = directory(1),
                   .bootstrap_wait = {}};
  auto add_five = [&] {
    nodes[1] = node::start(sys, me).value();
    return *ask(*nodes[1]->spawn_group<counter>(options.groups, group_id{7}),
                as_client::once{}, add{5});
  };
  CHECK(add_five() == 5);
  CHECK(in_backup::save(*nodes[1], backup)->at(0).id == group_id{7});
  CHECK(!in_backup::save(*nodes[1], base.path + "/no/such/folder"));
  nodes.clear();
  me.data_dir = directory(2);
  in_backup::found_cluster({me.data_dir, me.id, me.members}, backup).value();
  // Without this file, a program with other types would start there.
  CHECK(fs::file_size(directory(2) + "/7.types")
        == fs::file_size(directory(1) + "/7.types"));
  CHECK(add_five() == 10);
}

TEST_CASE_FIXTURE(cluster, "a node that has lost its directory gets its groups "
                           "back") {
  start({1, 2, 3});
  ask(at[1], in_catalog::create{"a"}).value();
  CHECK(count(3, "a", 5) == 5);
  nodes.erase(3);
  fs::remove_all(directory(3));
  start({3});
  CHECK(eventually([&] { return count(3, "a", 0) == 5; }));
}

TEST_CASE_FIXTURE(cluster, "repair and recovery know that a group has members "
                           "of its own") {
  start({1, 2, 3});
  auto a = *ask(at[1], in_catalog::create{"a", ids({3})});
  CHECK(count(3, "a", 5) == 5);
  nodes.clear();
  {
    auto left = offline::examine({directory(3)}, {server_id{1}, server_id{2}});
    REQUIRE(left);
    auto& groups = left->survivors.at(0)->groups;
    REQUIRE(groups.size() == 2);
    CHECK(groups[0].members->voters == ids({1, 2, 3}));
    CHECK(groups[1].group == a.id);
    CHECK(groups[1].members->voters == ids({3}));
    check_refused(offline::recover(std::move(*left), {}), errc::rejected,
                  "with a catalog");
  }
  // This directory has the only copy of the group.
  offline::distrust(directory(3), "a test").value();
  node_settings me{
    .id = server_id{3}, .data_dir = directory(3), .repair = true};
  check_refused(offline::repair_directory(me, {}), errc::storage_failed,
                "no majority");
  std::filesystem::create_symlink("unmounted", me.data_dir + "/machine-state");
  check_refused(offline::repair_directory(me, {}), errc::storage_failed,
                "a link to nothing");
}

TEST_CASE_FIXTURE(cluster, "the function of for_each_member cannot wait") {
  start({1, 2, 3});
  auto code = std::make_shared<std::atomic<errc>>(errc::none);
  in_catalog::for_each_member(at[1], [code, catalog = at[1]](auto& x) {
    if (auto removed = ask(catalog, in_catalog::remove{x.group.name}); !removed)
      *code = removed.error().code;
  });
  ask(at[1], in_catalog::create{"a"}).value();
  CHECK(eventually([&] { return *code == errc::rejected; }));
}

TEST_CASE_FIXTURE(cluster, "the catalog refuses what cannot work") {
  max_groups = 2;
  start({1, 2, 3});
  for (auto& name : {std::string{}, std::string(256, 'x')})
    check_refused(ask(at[1], in_catalog::create{name}), errc::invalid_argument,
                  "1 to 255");
  check_refused(ask(at[1], in_catalog::create{"a", ids({1, 9})}),
                errc::rejected, "has not joined");
  CHECK(!ask(at[1], in_catalog::remove{"a"})->id);
  check_refused(nodes[1]->spawn_catalog<counter>(), errc::invalid_argument,
                "already running");
  check_refused(nodes[1]->spawn_catalog<counter>({.members = 0}),
                errc::invalid_argument, "one member");
  options.groups.skip_entries = "17@3";
  check_refused(nodes[1]->spawn_catalog<counter>(options),
                errc::invalid_argument, "every group");
  check_refused(nodes[1]->spawn_group<counter>({}, in_catalog::own_group + 9),
                errc::invalid_argument, "beside a catalog");
  // A member that could not start does so when there is room.
  auto a = *ask(at[1], in_catalog::create{"a", ids({1})});
  ask(at[1], in_catalog::create{"b", ids({1})}).value();
  check_refused(ask(at[1], in_catalog::open{"b"}), errc::rejected,
                "max_groups");
  ask(at[1], in_catalog::remove{"a"}).value();
  CHECK(is_dropped(1, a.id));
  CHECK(count(1, "b", 1) == 1);
}

TEST_CASE_FIXTURE(cluster, "a catalog serves while an actor occupies the "
                           "scheduler, and after an exit message") {
  start({1, 2, 3});
  until_done(at[1], in_catalog::create{"a"});
  caf::anon_send_exit(at[1], caf::exit_reason::user_shutdown);
  std::promise<bool> served;
  auto result = served.get_future();
  sys.spawn([&] {
    auto id = until_done(at[1], in_catalog::create{"b"}).id;
    auto has_counted = count(1, "b", 1) == 1;
    until_done(at[1], in_catalog::remove{"b"});
    served.set_value(has_counted && is_dropped(1, id));
  });
  REQUIRE(result.wait_for(120s) == std::future_status::ready);
  CHECK(result.get());
}

TEST_CASE_FIXTURE(cluster, "a catalog does not start beside a group that has "
                           "an id from its range") {
  start_node(1);
  REQUIRE(nodes[1]->spawn_group<counter>({}, in_catalog::own_group + 9));
  check_refused(nodes[1]->spawn_catalog<counter>(), errc::invalid_argument,
                "beside a catalog");
}

TEST_CASE_FIXTURE(cluster, "the factory of a catalog knows its group, and "
                           "cannot wait for the catalog") {
  start({2, 3});
  start_node(1);
  at[1] = *nodes[1]->spawn_catalog<counter>(options, [&](const group_info& x) {
    auto is_refused = !ask(at[1], in_catalog::list{});
    return counter{is_refused ? std::stoi(x.name) : 0};
  });
  ask(at[1], in_catalog::create{"40", ids({1})}).value();
  CHECK(count(1, "40", 2) == 42);
}

TEST_CASE_FIXTURE(
  cluster, "a node keeps to the limit of its stop while a factory blocks") {
  start({2, 3});
  start_node(1);
  std::promise<void> entered;
  std::promise<void> released;
  at[1] = *nodes[1]->spawn_catalog<counter>(options, [&](const group_info&) {
    entered.set_value();
    released.get_future().wait();
    return counter{};
  });
  until_done(at[1], in_catalog::create{"a"});
  entered.get_future().wait();
  CHECK(!nodes[1]->stop(1s));
  released.set_value();
  CHECK(nodes[1]->stop(60s));
}

TEST_CASE_FIXTURE(cluster,
                  "a removed node stops its members, and shows no plan") {
  start({1, 2, 3});
  auto id = until_done(at[1], in_catalog::create{"a"}).id;
  REQUIRE(count(3, "a", 1) == 1);
  auto running = nodes[3]->groups();
  REQUIRE(running->find(id));
  std::ignore = ask(at[1], change{change_kind::remove, {{server_id{3}, {}}}});
  CHECK(eventually([&] {
    return ask(at[1], in_catalog::list{}) && !running->find(id)
           && !running->overview();
  }));
  CHECK(count(1, "a", 1) == 2);
}

TEST_CASE("a snapshot that blocks a shared thread is reported, and spares the "
          "catalog") {
  countdown reported{1};
  cluster it;
  // Its end releases the state machines.
  std::promise<void> release;
  it.adjust = [&](node_settings& x) {
    x.machine_threads = 1;
    x.log = [&](log_level, std::string_view text) {
      if (text.find(machine_is_stuck_text) != text.npos)
        reported.report();
    };
  };
  it.start({1, 2, 3});
  auto make = [until = release.get_future().share()] {
    return std::make_unique<blocked_view>(until);
  };
  group_actor member;
  for (auto& [id, x] : it.nodes)
    member = *x->spawn_group(make, it.options.groups, group_id{1});
  ask(typed_group<counter>(member), as_client::once{}, add{1}).value();
  post_from_outside(member, request_snapshot{});
  CHECK(reported.wait_for(60s));
  CHECK(ask(it.at[3], in_catalog::list{}));
}

} // namespace catalog_test
