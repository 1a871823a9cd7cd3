// Nodes with real directories, in this process.

#include "caf/raft/all.hpp"
#include "caf/raft/detail/whole_state.hpp"
#include "caf/raft/offline/stopped_member.hpp"
#include "caf/raft/support/tcp_socket.hpp"

#include <caf/all.hpp>
#include <caf/io/middleman.hpp>
#include <caf/io/network/multiplexer.hpp>

#include <doctest/doctest.h>

#include <algorithm>
#include <atomic>
#include <dlfcn.h>
#include <filesystem>
#include <future>
#include <malloc.h>
#include <memory>
#include <set>
#include <stdlib.h>
#include <sys/resource.h>
#include <thread>
#include <unistd.h>

using namespace caf::raft;

namespace fs = std::filesystem;

namespace {

/// A state machine without state.
class no_machine : public state_machine {
public:
  bytes apply(index_t, bytes_view) override {
    return {};
  }

  bytes query(bytes_view) override {
    return {};
  }

  std::unique_ptr<state_view> view() override {
    return std::make_unique<whole_view>(bytes{});
  }

  std::unique_ptr<state_loader> loader() override {
    return std::make_unique<whole_loader>([](bytes_view) {});
  }

  bool quick() const override {
    return true;
  }
};

/// Loads a large snapshot slowly, and counts the chunks between two rounds of the event loop.
class slow_machine final : public no_machine {
public:
  struct counts {
    size_t in_this_round = 0;
    size_t most = 0;
  };

  slow_machine(caf::actor_system& sys, std::shared_ptr<counts> to)
    : sys_(sys),
      to_(std::move(to)) {
    // nop
  }

  std::unique_ptr<state_view> view() override {
    return std::make_unique<whole_view>(bytes(8 << 20));
  }

  std::unique_ptr<state_loader> loader() override {
    return std::make_unique<slow_loader>(*this);
  }

private:
  struct slow_loader final : state_loader {
    explicit slow_loader(slow_machine& x) : of(x) {
      // nop
    }

    void write(bytes_view) override {
      of.to_->most = std::max(of.to_->most, ++of.to_->in_this_round);
      of.sys_.middleman().backend().post(
        [to = of.to_] { to->in_this_round = 0; });
      // Not a number of yields, each of which can take long on a busy machine.
      using clock = std::chrono::steady_clock;
      auto end = clock::now() + std::chrono::milliseconds(2);
      while (clock::now() < end)
        std::this_thread::yield();
    }

    void finish() override {
      // nop
    }

    slow_machine& of;
  };

  caf::actor_system& sys_;
  std::shared_ptr<counts> to_;
};

/// Has one command of this kind.
class described_machine final : public state_machine {
public:
  explicit described_machine(std::string kind) : kind_(std::move(kind)) {
    // nop
  }

  bytes apply(index_t, bytes_view) override {
    return {};
  }

  bytes query(bytes_view) override {
    return {};
  }

  std::string describe_types() const override {
    return "machine m\n commands\n  " + kind_ + "\n";
  }

private:
  std::string kind_;
};

/// Takes its time to end.
class lasting_machine final : public state_machine {
public:
  explicit lasting_machine(std::atomic<bool>& is_there) : is_there_(is_there) {
    is_there_ = true;
  }

  ~lasting_machine() override {
    for (int i = 0; i < 20'000; ++i)
      std::this_thread::yield();
    is_there_ = false;
  }

  bytes apply(index_t, bytes_view) override {
    return {};
  }

  bytes query(bytes_view) override {
    return {};
  }

private:
  std::atomic<bool>& is_there_;
};

/// Notes the thread that applies its commands, and whether it may wait there.
class placed_machine final : public state_machine {
public:
  struct finding {
    std::thread::id thread;
    bool may_wait = false;
  };

  placed_machine(bool is_quick, caf::actor_system& sys, finding& to)
    : is_quick_(is_quick),
      sys_(sys),
      to_(to) {
    // nop
  }

  bytes apply(index_t, bytes_view) override {
    to_ = {std::this_thread::get_id(), bool{detail::may_wait(sys_, "apply")}};
    return {};
  }

  bytes query(bytes_view) override {
    return {};
  }

  bool quick() const override {
    return is_quick_;
  }

private:
  bool is_quick_;
  caf::actor_system& sys_;
  finding& to_;
};

/// Returns the bytes that are allocated; zero if the allocator does not tell, as
/// those of sanitizers.
size_t heap_bytes() {
  auto* of_tcmalloc = reinterpret_cast<int (*)(const char*, size_t*)>(
    dlsym(RTLD_DEFAULT, "MallocExtension_GetNumericProperty"));
  size_t result = mallinfo2().uordblks;
  if (of_tcmalloc != nullptr)
    of_tcmalloc("generic.current_allocated_bytes", &result);
  return result;
}

/// Forwards one outcome to the test.
class outcome_promise {
public:
  using handle = client_actor;
  static constexpr const char* name = "test.outcome";

  outcome_promise(caf::scheduled_actor* self,
                  std::shared_ptr<std::promise<outcome>> to)
    : self_(self),
      to_(std::move(to)) {
    // nop
  }

  handle::behavior_type make_behavior() {
    return {
      [this](const outcome& x) {
        to_->set_value(x);
        self_->quit();
      },
    };
  }

private:
  caf::scheduled_actor* self_;
  std::shared_ptr<std::promise<outcome>> to_;
};

struct node_fixture {
  node_fixture() {
    path = (fs::temp_directory_path() / "caf_raft-XXXXXX").string();
    REQUIRE(mkdtemp(path.data()) != nullptr);
    configure(cfg);
    sys = std::make_unique<caf::actor_system>(cfg);
    settings.members = {"127.0.0.1:0"};
    settings.data_dir = path + "/data";
    // The node raises this to the least that works.
    settings.reserve_bytes = 2 << 20;
  }

  ~node_fixture() {
    sys = nullptr;
    fs::remove_all(path);
  }

  std::unique_ptr<node> start() {
    auto result = node::start(*sys, settings);
    if (!result)
      FAIL(result.error().text);
    return std::move(*result);
  }

  static result_of<group_actor> spawn(node& on, uint64_t group) {
    return on.spawn_group([] { return std::make_unique<no_machine>(); }, {},
                          group_id{group});
  }

  /// Sends a request and waits for its outcome.
  template <class Request>
  errc ask(const group_actor& group, Request request) {
    auto told = std::make_shared<std::promise<outcome>>();
    request.reply_to = spawn_at<outcome_promise>(*sys, placement::scheduled,
                                                 told);
    post_from_outside(group, std::move(request));
    return told->get_future().get().code;
  }

  /// Submits a command.
  errc write(const group_actor& group) {
    submit command;
    command.payload = bytes(3);
    return ask(group, std::move(command));
  }

  std::string path;
  caf::actor_system_config cfg;
  std::unique_ptr<caf::actor_system> sys;
  node_settings settings;
};

} // namespace

TEST_CASE_FIXTURE(node_fixture, "clusters with the same seed have other ids") {
  settings.seed = 7;
  std::set<cluster_id> ids;
  for (const auto* name : {"/first", "/second"}) {
    settings.data_dir = path + name;
    auto self = start();
    CHECK(write(spawn(*self, 1).value()) == errc::none);
    CHECK(self->stop(std::chrono::seconds(10)));
    ids.insert(offline::membership_of(settings.data_dir).value().cluster);
  }
  CHECK(ids.size() == 2);
}

TEST_CASE_FIXTURE(node_fixture, "a log function may throw") {
  std::atomic<int> lines = 0;
  settings.log = [&](log_level, std::string_view) {
    ++lines;
    throw std::runtime_error{"the disk is full"};
  };
  auto self = start();
  CHECK(write(spawn(*self, 1).value()) == errc::none);
  CHECK(self->stop(std::chrono::seconds(30)));
  CHECK(lines > 0);
}

TEST_CASE_FIXTURE(node_fixture, "a factory that makes no sense is refused") {
  auto self = start();
  CHECK_FALSE(self->spawn_group([] { return std::unique_ptr<state_machine>{}; },
                                {}, group_id{1}));
  auto stop_first = [&] {
    self->stop(std::chrono::seconds(30));
    return std::make_unique<no_machine>();
  };
  CHECK_FALSE(self->spawn_group(stop_first, {}, group_id{1}));
}

TEST_CASE_FIXTURE(node_fixture, "nothing starts without free descriptors") {
  settings.group_threads = 2;
  auto self = start();
  // After this, the node needs no further files by itself.
  REQUIRE(write(spawn(*self, 1).value()) == errc::none);
  settings.data_dir = path + "/other";
  rlimit usual{};
  REQUIRE(getrlimit(RLIMIT_NOFILE, &usual) == 0);
  // One or two are free: enough to get as far as an event loop of CAF.
  auto next = dup(STDERR_FILENO);
  close(next);
  rlimit low{static_cast<rlim_t>(next) + 2, usual.rlim_max};
  setrlimit(RLIMIT_NOFILE, &low);
  auto group = spawn(*self, 2);
  auto other = node::start(*sys, settings);
  setrlimit(RLIMIT_NOFILE, &usual);
  REQUIRE_FALSE(group);
  REQUIRE_FALSE(other);
  for (const auto& x : {group.error(), other.error()})
    CHECK(x.text.find("ulimit -n") != x.text.npos);
  CHECK(spawn(*self, 2));
}

TEST_CASE_FIXTURE(node_fixture, "a group above max_groups is refused") {
  settings.max_groups = 2;
  for (uint64_t run : {1, 2}) {
    CAPTURE(run);
    auto self = start();
    // In the second run the directory has group 1, too, which is not started.
    for (uint64_t id = run; id <= 2; ++id) {
      auto group = spawn(*self, id);
      REQUIRE(group);
      CHECK(write(*group) == errc::none);
    }
    auto third = spawn(*self, 3);
    REQUIRE_FALSE(third);
    CHECK(third.error().code == errc::rejected);
    CHECK(third.error().text.find("max_groups") != std::string::npos);
    CHECK(self->stop(std::chrono::seconds(10)));
  }
  settings.max_groups = 3;
  auto self = start();
  CHECK(spawn(*self, 3));
}

TEST_CASE_FIXTURE(node_fixture,
                  "a member may join at the address of a removed one") {
  settings.members = {"127.0.0.1:0", "127.0.0.1:0"};
  settings.id = server_id{2};
  auto without_join = node::start(*sys, settings);
  CHECK_FALSE(without_join);
  settings.join = true;
  CHECK(start()->stop(std::chrono::seconds(10)));
  settings.members = {"127.0.0.1:1", "127.0.0.1:1", "127.0.0.1:0"};
  settings.id = server_id{3};
  settings.data_dir += "/third";
  CHECK(start()->stop(std::chrono::seconds(10)));
  settings.join = false;
  auto refused = node::start(*sys, settings);
  REQUIRE_FALSE(refused);
  CHECK(refused.error().text.find("contains 127.0.0.1:1 twice")
        != std::string::npos);
}

TEST_CASE_FIXTURE(node_fixture,
                  "a member may have a larger id than a group has members") {
  settings.members.resize(max_members + 1, settings.members.front());
  settings.id = server_id{max_members + 1};
  settings.join = true;
  CHECK(start()->stop(std::chrono::seconds(10)));
  settings.members.resize(max_member_id + 1, settings.members.front());
  CHECK_FALSE(node::start(*sys, settings));
}

TEST_CASE_FIXTURE(
  node_fixture, "a node has destroyed its state machines when it has stopped") {
  std::atomic<bool> is_there{false};
  auto one = start();
  auto group = one->spawn_group(
    [&] { return std::make_unique<lasting_machine>(is_there); }, {},
    group_id{1});
  REQUIRE(group);
  CHECK(write(*group) == errc::none);
  CHECK(one->stop(std::chrono::seconds(60)));
  CHECK_FALSE(is_there);
}

TEST_CASE_FIXTURE(node_fixture, "drain returns when the node leads no group") {
  settings.members.clear();
  settings.bootstrap_wait = {};
  {
    auto first = tcp_listener::bind({"127.0.0.1:0"});
    auto second = tcp_listener::bind({"127.0.0.1:0"});
    settings.members = {first->addresses().front(),
                        second->addresses().front()};
  }
  std::vector<std::unique_ptr<node>> nodes;
  std::vector<group_actor> groups;
  for (uint64_t id : {1, 2}) {
    settings.id = server_id{id};
    settings.data_dir = path + "/" + std::to_string(id);
    auto& self = *nodes.emplace_back(start());
    CHECK(self.drain(true, std::chrono::minutes(1)));
    self.drain(false);
    for (uint64_t group = 1; group <= 3; ++group)
      groups.push_back(*spawn(self, group));
  }
  auto write_to_all = [&] {
    for (auto& x : groups)
      while (write(x) != errc::none)
        continue;
  };
  for (auto& self : nodes) {
    write_to_all();
    CHECK(self->drain(true, std::chrono::minutes(1)));
    write_to_all();
    // The other node leads all groups now, and cannot give them away.
    auto& other = self == nodes[0] ? nodes[1] : nodes[0];
    CHECK_FALSE(other->drain(true, std::chrono::milliseconds(200)));
    other->drain(false);
    self->drain(false);
  }
}

TEST_CASE_FIXTURE(node_fixture, "a group with other types does not start") {
  auto spawn_with = [](node& on, const char* kind, bool check_types = true) {
    return on.spawn_group(
      [&] { return std::make_unique<described_machine>(kind); },
      {.check_types = check_types});
  };
  CHECK(write(*spawn_with(*start(), "integer")) == errc::none);
  auto self = start();
  CHECK(spawn_with(*self, "double").error().code == errc::invalid_argument);
  CHECK(spawn_with(*self, "double", false));
}

TEST_CASE_FIXTURE(node_fixture,
                  "sockets are served while a snapshot is loaded") {
  auto counts = std::make_shared<slow_machine::counts>();
  for (int starts = 0; starts < 2; ++starts) {
    auto self = start();
    auto group = self
                   ->spawn_group([&] {
                     return std::make_unique<slow_machine>(*sys, counts);
                   })
                   .value();
    CHECK(write(group) == errc::none);
    CHECK(ask(group, request_snapshot{}) == errc::none);
  }
  CHECK(counts->most > 0);
  CHECK(counts->most <= 8);
}

TEST_CASE_FIXTURE(
  node_fixture,
  "a node does not take a failed restore for an empty directory") {
  fs::create_directories(settings.data_dir + "/unfinished-cluster");
  auto started = node::start(*sys, settings);
  REQUIRE(!started);
  CHECK(started.error().text.find("has not finished") != std::string::npos);
}

TEST_CASE_FIXTURE(
  node_fixture,
  "a node keeps its directory after a chdir, or a change of a link") {
  auto before = fs::current_path();
  fs::current_path(path);
  fs::create_directory("data");
  fs::create_directory_symlink("data", "link");
  settings.data_dir = "link";
  auto self = start();
  fs::remove("link");
  fs::current_path(before);
  auto group = spawn(*self, 1);
  REQUIRE(group);
  for (int i = 0; i < 2; ++i) {
    CHECK(write(*group) == errc::none);
    CHECK(ask(*group, request_snapshot{}) == errc::none);
  }
  CHECK(self->stop(std::chrono::seconds(10)));
  CHECK_FALSE(fs::is_empty(path + "/data/snapshots"));
}

TEST_CASE_FIXTURE(node_fixture,
                  "a node warns of commands that do not fit on its disk") {
  std::atomic<int> warnings = 0;
  settings.log = [&](log_level level, std::string_view text) {
    if (level == log_level::warning
        && text.find("settings::max_command_bytes") != text.npos
        && text.find("node_settings::reserve_bytes") != text.npos)
      ++warnings;
  };
  settings.reserve_bytes = 16 << 20;
  auto self = start();
  CHECK(spawn(*self, 1));
  CHECK(warnings == 0);
  caf::raft::settings large;
  large.max_command_bytes = 8 << 20;
  auto group = self->spawn_group([] { return std::make_unique<no_machine>(); },
                                 large, group_id{2});
  REQUIRE(group);
  CHECK(warnings == 1);
  CHECK(write(*group) == errc::none);
}

TEST_CASE_FIXTURE(node_fixture, "endless times mean a very long time") {
  settings.bootstrap_wait = timespan{};
  auto self = start();
  caf::raft::settings endless;
  endless.request_timeout = timespan::max();
  auto group = self->spawn_group([] { return std::make_unique<no_machine>(); },
                                 endless);
  REQUIRE(group);
  CHECK(write(*group) == errc::none);
  CHECK(self->stop(timespan::max()));
}

TEST_CASE_FIXTURE(
  node_fixture,
  "a wildcard address is logged as a warning if there are other members") {
  std::atomic<int> warnings = 0;
  settings.log = [&](log_level level, std::string_view text) {
    if (level == log_level::warning
        && text.find("0.0.0.0:0 in the list") != text.npos)
      ++warnings;
  };
  settings.listen = "127.0.0.1:0";
  settings.members = {"0.0.0.0:0"};
  CHECK(start()->stop(std::chrono::seconds(10)));
  CHECK(warnings == 0);
  settings.members = {"127.0.0.1:0", "0.0.0.0:0"};
  CHECK(start()->stop(std::chrono::seconds(10)));
  CHECK(warnings == 1);
}

TEST_CASE_FIXTURE(node_fixture, "groups run on as many threads as are set") {
  constexpr size_t groups = 6;
  struct row {
    bool is_quick;
    unsigned group_threads;
    unsigned machine_threads;
    /// The threads of the state machines.
    size_t threads;
    bool is_io_thread = false;
    bool may_wait = false;
  };
  settings.bootstrap_wait = timespan{};
  for (auto x : {row{true, 0, 2, 1, true}, row{true, 3, 2, 3},
                 row{true, 1'000'000, 0, groups}, row{false, 0, 2, 2},
                 row{false, 3, 1, 1}, row{false, 3, 0, groups, false, true}}) {
    CAPTURE(x.is_quick);
    CAPTURE(x.group_threads);
    CAPTURE(x.machine_threads);
    settings.group_threads = x.group_threads;
    settings.machine_threads = x.machine_threads;
    std::vector<placed_machine::finding> found(groups);
    auto self = start();
    for (size_t i = 0; i < groups; ++i) {
      auto make = [&] {
        return std::make_unique<placed_machine>(x.is_quick, *sys, found[i]);
      };
      auto group = self->spawn_group(make, {}, group_id{i + 1});
      REQUIRE(write(*group) == errc::none);
    }
    CHECK(self->stop(std::chrono::seconds(30)));
    std::set<std::thread::id> threads;
    for (auto& one : found) {
      threads.insert(one.thread);
      CHECK(one.may_wait == x.may_wait);
    }
    CHECK(threads.size() == x.threads);
    CHECK(threads.contains(sys->middleman().backend().thread_id())
          == x.is_io_thread);
  }
  // The end of the actor system waits for all of these threads.
}

TEST_CASE_FIXTURE(node_fixture, "a leader of a group takes about 20 KB") {
  constexpr uint64_t groups = 50;
  settings.bootstrap_wait = timespan{};
  auto self = start();
  // The first group pays for what all groups share.
  REQUIRE(write(*spawn(*self, groups + 1)) == errc::none);
  auto before = heap_bytes();
  for (uint64_t id = 1; id <= groups; ++id)
    REQUIRE(write(*spawn(*self, id)) == errc::none);
  // The margin is for CAF 1.1, and for what the threads have yet to free.
  CHECK(heap_bytes() <= before + groups * 22'000);
}
