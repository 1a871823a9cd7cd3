// Compiled alone: it defines message types of its own.

// The library as an application uses it: the state machine of the README, nodes
// with real threads, and a type ID block that the application declares before
// including the library.
#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/type_id.hpp>

namespace application {

struct earlier {};

} // namespace application

CAF_BEGIN_TYPE_ID_BLOCK(earlier_types, caf::first_custom_type_id)
CAF_ADD_TYPE_ID(earlier_types, (application::earlier))
CAF_END_TYPE_ID_BLOCK(earlier_types)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(application::earlier)

#include "caf/raft/all.hpp"
#include "caf/raft/compat/metric_registry.hpp"
#include "caf/raft/remote_group.hpp"
#include "caf/raft/running_groups.hpp"
#include "caf/raft/support/tcp_socket.hpp"
#include "caf/raft/testing/sim_cluster.hpp"
#include "fixtures/net_sockets.hpp"
#ifdef TEST_CAF_OPENSSL
#  include "caf/raft/remote_tls.hpp"

#  include <caf/openssl/session.hpp>
#endif

#include <caf/all.hpp>
#include <caf/io/middleman.hpp>
#include <caf/io/network/multiplexer.hpp>
#include <doctest/doctest.h>
#include <fmt/format.h>

#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cmath>
#include <cstdlib>
#include <filesystem>
#include <functional>
#include <future>
#include <map>
#include <mutex>
#include <optional>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace application {

#include "readme_1.inc"

struct acquire {
  std::string owner;
};

struct lease {
  std::optional<std::string> owner;
  std::map<std::string, int64_t> refused;
};

/// A state machine that needs an argument and answers with a type of its own.
class leases {
public:
  using commands = caf::raft::list<acquire>;
  using queries = caf::raft::list<>;

  explicit leases(int64_t most_refusals) : most_refusals_(most_refusals) {
    // nop
  }

  lease apply(caf::raft::index_t, const acquire& x) {
    if (!state_.owner)
      state_.owner = x.owner;
    else if (auto& count = state_.refused[x.owner]; count < most_refusals_)
      ++count;
    return state_;
  }

  template <class Archive>
  friend void fields(Archive& ar, leases& x) {
    ar(x.state_);
  }

private:
  int64_t most_refusals_;
  lease state_;
};

struct lock_door {};

struct unlock_door {};

struct door {
  using commands = caf::raft::list<lock_door, unlock_door>;
  using queries = caf::raft::list<>;
  static constexpr bool snapshots = true;

  bool apply(const caf::raft::entry_info& entry, const lock_door&) {
    if (!entry.client || timers.size() > 0)
      return false;
    timers.when_gone(entry.client, unlock_door{});
    return true;
  }

  bool apply(caf::raft::index_t, const unlock_door&) {
    return true;
  }

  caf::raft::in_machine::timers<door> timers;
};

struct reset {};

/// Has a codec that cannot decode it.
struct unreadable {
  bool can_be_encoded = true;
};

struct average {};

/// The next version of the counter. Clients may have it before the members.
struct newer_counter {
  using commands = caf::raft::list<add, reset, unreadable>;
  using queries = caf::raft::list<total, average>;
  static constexpr bool snapshots = false;

  template <class T>
  int64_t apply(caf::raft::index_t, const T&) {
    return 0;
  }

  template <class T>
  int64_t query(const T&) {
    return 0;
  }
};

} // namespace application

template <>
struct caf::raft::codec<application::unreadable> {
  static bytes encode(const application::unreadable& x) {
    if (!x.can_be_encoded)
      throw std::invalid_argument("unwritable");
    return {};
  }

  static bool decode(bytes_view, application::unreadable&) {
    throw std::invalid_argument("unreadable");
  }
};

CAF_RAFT_REGISTER(application::counter, application::leases,
                  application::newer_counter, application::door)

namespace application {

using namespace std::chrono_literals;

/// Compiled, but never called.
[[maybe_unused]] void start_as_in_readme() {
#include "readme_2.inc"
}

namespace {

using namespace caf::raft;
using namespace caf::raft::as_client;

/// Throws on a negative amount, and on a query while the sum is odd.
struct moody_counter {
  using commands = list<add>;
  using queries = list<total>;

  int64_t apply(index_t, const add& x) {
    if (x.amount < 0)
      throw std::invalid_argument("the amount is negative");
    return sum += x.amount;
  }

  int64_t query(const total&) const {
    if (sum % 2 != 0)
      throw std::domain_error("the sum is odd");
    return sum;
  }

  int64_t sum = 0;
};

/// A cluster with one member, in a real directory.
template <class Machine>
struct one_node {
  /// @param prepare Changes the configuration of the actor system.
  explicit one_node(void (*prepare)(caf::actor_system_config&) = &configure,
                    bool has_log = false)
    : sys{configured(cfg, prepare)} {
    node_settings me;
    me.members = {"127.0.0.1:0"};
    me.data_dir = dir;
    me.bootstrap_wait = timespan{};
    me.reserve_bytes = 16 << 20;
    me.journal_bytes = 0;
    me.map_bytes = size_t{1} << 30;
    if (has_log)
      me.log = [this](log_level, std::string_view line) { note(line); };
    auto started = node::start(sys, me);
    REQUIRE_MESSAGE(started, (started ? "" : started.error().text));
    here = std::move(*started);
    auto spawned = here->template spawn_group<Machine>();
    REQUIRE(spawned);
    group = *spawned;
  }

  ~one_node() {
    here.reset();
    std::filesystem::remove_all(dir);
  }

  static caf::actor_system_config&
  configured(caf::actor_system_config& cfg,
             void (*prepare)(caf::actor_system_config&)) {
    prepare(cfg);
    return cfg;
  }

  /// Sends a request and waits for the response.
  /// @returns The code of the error, whose text goes to `text`; `none` for
  /// success.
  template <class... Answer, class... Ts>
  errc ask(Ts&&... xs) {
    auto result = errc::none;
    text.clear();
    self->request(group, 60s, std::forward<Ts>(xs)...)
      .receive([](const Answer&...) {},
               [&](const caf::error& why) {
                 text = to_string(why);
                 result = code_of(why);
               });
    return result;
  }

  void note(std::string_view line) {
    std::unique_lock guard{log_mutex};
    log += line;
    auto task = std::exchange(at_next_line, nullptr);
    guard.unlock();
    if (task)
      task();
  }

  bool has_logged(std::string_view part) {
    std::lock_guard guard{log_mutex};
    return log.find(part) != std::string::npos;
  }

  std::mutex log_mutex;
  std::string log;
  std::function<void()> at_next_line;
  std::string dir = std::filesystem::temp_directory_path()
                    / ("caf_raft_application_" + std::to_string(getpid()));
  caf::actor_system_config cfg;
  caf::actor_system sys;
  caf::scoped_actor self{sys};
  std::unique_ptr<node> here;
  group_of<Machine> group;
  std::string text;
};

struct ended_process {
  std::string text; // on stderr
  int status;       // the exit status; -1 if a signal ended it
};

/// Runs `task` in a child process.
template <class F>
ended_process run_apart(F task) {
  int ends[2];
  REQUIRE(pipe(ends) == 0);
  auto child = fork();
  REQUIRE(child >= 0);
  if (child == 0) {
    dup2(ends[1], STDERR_FILENO);
    close(ends[0]);
    close(ends[1]);
    task();
    _exit(99);
  }
  close(ends[1]);
  std::string text;
  char buffer[4096];
  for (ssize_t n = 0; (n = read(ends[0], buffer, sizeof(buffer))) > 0;)
    text.append(buffer, static_cast<size_t>(n));
  close(ends[0]);
  int status = 0;
  REQUIRE(waitpid(child, &status, 0) == child);
  return {text, WIFEXITED(status) ? WEXITSTATUS(status) : -1};
}

} // namespace

TEST_CASE("the README's state machine applies commands and takes snapshots") {
  one_node<counter> it;
  CHECK(it.ask<int64_t>(add{5}) == errc::none);
  CHECK(it.ask<int64_t>(total{}) == errc::none);
  CHECK(it.ask<uint64_t>(make_snapshot{}) == errc::none);
}

namespace {

/// Sends a request as CAF 1.x recommends. Does nothing with CAF 0.17.
template <class Self, class Group>
void add_by_mail([[maybe_unused]] Self& self,
                 [[maybe_unused]] const Group& group) {
  if constexpr (requires { self->mail(add{5}); })
    self->mail(add{5})
      .request(group, 60s)
      .receive([](int64_t sum) { CHECK(sum == 5); },
               [](const caf::error& why) { FAIL(to_string(why)); });
}

/// Waits until the term of a group has such a value in the registry of an actor
/// system. Does nothing with CAF 0.17, which has no registry.
template <class System, class Predicate>
void await_exported_term([[maybe_unused]] System& sys,
                         [[maybe_unused]] Predicate is_expected) {
  if constexpr (requires { sys.metrics(); }) {
    auto* term = sys.metrics().template gauge_instance<double>(
      "raft", "term", {{"group", "1"}}, "");
    auto until = std::chrono::steady_clock::now() + 60s;
    while (!is_expected(term->value())
           && std::chrono::steady_clock::now() < until)
      std::this_thread::yield();
    CHECK(is_expected(term->value()));
  }
}

} // namespace

TEST_CASE("the handle takes requests in the style of CAF 1.x") {
  one_node<counter> it;
  add_by_mail(it.self, it.group);
  CHECK(it.ask<int64_t>(total{}) == errc::none);
}

TEST_CASE("a thread that is no actor asks a group and waits for the answer") {
  one_node<counter> it;
  CHECK(*ask(it.group, add{5}) == 5);
  CHECK(*ask(it.group, local{}, total{}) == 5);
  CHECK(ask(it.group, leave{}));
  auto refused = ask(it.group, add{5});
  REQUIRE_FALSE(refused);
  CHECK(refused.error().code == errc::rejected);
  CHECK(refused.error().text != "");
}

TEST_CASE("an actor system ends although a thread that has asked goes on") {
  std::promise<result_of<int64_t>> answer;
  std::promise<void> system_has_ended;
  auto has_answer = answer.get_future();
  auto has_ended = system_has_ended.get_future();
  auto it = std::make_unique<one_node<counter>>();
  auto has_other_system = false;
  SUBCASE("that has used no other system") {
    // nop
  }
  SUBCASE("that has a system of its own") {
    has_other_system = true;
  }
  auto worker = std::async(std::launch::async, [&] {
    caf::actor_system_config cfg;
    std::optional<caf::actor_system> other;
    if (has_other_system)
      other.emplace(cfg);
    answer.set_value(ask(it->group, add{5}));
    return has_ended.wait_for(60s);
  });
  CHECK(has_answer.get().value() == 5);
  it = nullptr;
  system_has_ended.set_value();
  CHECK(worker.get() == std::future_status::ready);
}

namespace {

void add_five(caf::event_based_actor* self, const group_of<counter>& group,
              int64_t* sum) {
  self->request(group, 60s, add{5}).then([sum](int64_t x) { *sum = x; });
}

} // namespace

TEST_CASE("an actor that takes a typed handle runs in the simulation") {
  int64_t sum = 0;
  testing::cluster_settings cfg;
  cfg.use<counter>();
  cfg.application = [&](server_id member, group_id, const group_actor& group) {
    if (member == server_id{1})
      group.home_system().spawn(add_five, typed_group<counter>(group), &sum);
    return nullptr;
  };
  testing::sim_cluster sim{cfg};
  sim.start_all();
  CHECK(sim.run_until([&] { return sum == 5; }, 10s));
  sim.crash(server_id{1}, testing::crash_kind::process);
}

TEST_CASE("a client that ends badly leaves no other client waiting") {
  group_of<counter> handle;
  testing::cluster_settings cfg;
  cfg.use<counter>();
  cfg.application = [&](server_id member, group_id, const group_actor& group) {
    if (member == server_id{1})
      handle = typed_group<counter>(group);
    return nullptr;
  };
  testing::sim_cluster sim{cfg};
  sim.start_all();
  sim.run_for(3s);
  auto& sys = handle.home_system();
  std::optional<errc> outcome;
  auto ask_once = [&](caf::event_based_actor* self) {
    self->request(handle, caf::infinite, add{1})
      .then([&](int64_t) { outcome = errc::none; },
            [&](const caf::error& x) { outcome = failure_of(x).code; });
  };
  auto link_to_handle = [&](caf::event_based_actor* self) {
    self->link_to(handle);
    return caf::behavior{[](const std::string&) {}};
  };
  auto expected = errc::none;
  SUBCASE("it has no handler for the answer to its send") {
    auto careless = sys.spawn([&](caf::event_based_actor* self) {
      self->send(handle, add{1});
      return caf::behavior{[](const std::string&) {}};
    });
    sim.run_for(1s);
    sys.spawn(ask_once);
  }
  SUBCASE("it has linked to the handle, and fails or is killed") {
    for (auto why : {caf::exit_reason::user_shutdown, caf::exit_reason::kill}) {
      auto linked = sys.spawn(link_to_handle);
      auto unlinked
        = sys.spawn([] { return caf::behavior{[](const std::string&) {}}; });
      sim.run_for(1s);
      caf::anon_send_exit(linked, why);
      caf::anon_send_exit(unlinked, why);
      sim.run_for(1s);
      // A link that is left would keep the memory of the actor.
      CHECK(linked->ctrl()->weak_refs.load()
            == unlinked->ctrl()->weak_refs.load());
    }
    sys.spawn(ask_once);
  }
  SUBCASE("it ends the handle, and with that the linked actors") {
    auto linked = sys.spawn(link_to_handle);
    auto has_ended = std::make_shared<bool>(false);
    linked->attach_functor([has_ended] { *has_ended = true; });
    sim.pause(server_id{2});
    sim.pause(server_id{3});
    sys.spawn(ask_once);
    sim.run_for(1ms);
    caf::anon_send_exit(handle, caf::exit_reason::user_shutdown);
    expected = errc::outcome_unknown;
    sim.run_for(1ms);
    CHECK(*has_ended);
  }
  sim.run_for(1s);
  CHECK(outcome == expected);
  handle = nullptr;
}

TEST_CASE("a function can be spawned where the group leads") {
  int64_t sum = 0;
  auto work = [&sum](caf::event_based_actor* self,
                     const group_of<counter>& group,
                     term_t) { add_five(self, group, &sum); };
  testing::cluster_settings cfg;
  cfg.use<counter>();
  cfg.application = [&](server_id, group_id, const group_actor& group) {
    while_leading(typed_group<counter>(group), work);
    return nullptr;
  };
  testing::sim_cluster sim{cfg};
  sim.start_all();
  CHECK(sim.run_until([&] { return sum == 5; }, 10s));
}

TEST_CASE("a leader can repeat a command") {
  timespan interval = 100ms;
  int64_t least = 20;
  int64_t most = 100;
  SUBCASE("often") {
    // nop
  }
  SUBCASE("once, if the next time never comes") {
    interval = timespan::max();
    least = 1;
    most = 1;
  }
  testing::cluster_settings cfg;
  cfg.use<counter>();
  cfg.application = [&](server_id, group_id, const group_actor& group) {
    repeat_while_leading(typed_group<counter>(group), interval,
                         [](term_t) { return add{1}; });
    return nullptr;
  };
  testing::sim_cluster sim{cfg};
  sim.start_all();
  sim.run_for(10s);
  int64_t sum = 0;
  sim.submit(server_id{1}, group_id{1}, request_kind::query,
             typed_machine<counter>::encode_query(total{}), 1s,
             [&](const outcome& x) { codec<int64_t>::decode(x.answer, sum); });
  sim.run_for(1s);
  CHECK(sum >= least);
  CHECK(sum <= most);
}

TEST_CASE("CAF's registry can have the metrics of a group until it ends") {
  one_node<counter> it;
  CHECK(it.ask<int64_t>(add{5}) == errc::none);
  export_metrics(it.group, 10ms);
  await_exported_term(it.sys, [](double x) { return x >= 1; });
  CHECK(it.here->stop(60s));
  await_exported_term(it.sys, [](double x) { return std::isnan(x); });
}

TEST_CASE("a state machine can have arguments, and answers of its own types") {
  one_node<counter> it;
  auto group = it.here->spawn_group([] { return leases{1}; }, {}, group_id{2});
  REQUIRE(group);
  lease last;
  for (auto* owner : {"a", "b", "b"})
    it.self->request(*group, 60s, acquire{owner})
      .receive([&](const lease& x) { last = x; },
               [](const caf::error& why) { FAIL(to_string(why)); });
  CHECK(last.owner == "a");
  CHECK(last.refused == std::map<std::string, int64_t>{{"b", 1}});
}

TEST_CASE(
  "a membership change or a snapshot request waits for the first leader") {
  one_node<counter> it;
  SUBCASE("a membership change") {
    change addition;
    addition.kind = change_kind::add;
    addition.members = {{server_id{2}, "127.0.0.1:1", false}};
    CHECK(it.ask<configuration>(addition) == errc::none);
  }
  SUBCASE("a snapshot") {
    CHECK(it.ask<uint64_t>(make_snapshot{}) == errc::none);
  }
  CHECK(it.text == "");
}

namespace {

/// Uses a published counter from an actor system of its own, as from another
/// process.
void count_remotely(uint16_t port, void (*prepare)(caf::actor_system_config&),
                    const remote_transport& by) {
  caf::actor_system_config cfg;
  prepare(cfg);
  caf::actor_system sys{cfg};
  remote_group<counter> group{sys, {fmt::format("127.0.0.1:{}", port)}, by};
  caf::scoped_actor self{sys};
  auto fail = [](const caf::error& why) { FAIL(to_string(why)); };
  self->request(*group, 60s, add{5})
    .receive([](int64_t sum) { CHECK(sum == 5); }, fail);
  self->request(*group, 60s, total{})
    .receive([](int64_t sum) { CHECK(sum == 5); }, fail);
  self->request(*group, 60s, get_members{})
    .receive([](const configuration& x) { CHECK(x.members.size() == 1); },
             fail);
}

} // namespace

TEST_CASE("a process that is no member uses a published group") {
  one_node<counter> it;
  auto port = publish_group(it.group, 0, "127.0.0.1");
  REQUIRE(port);
  count_remotely(*port, &configure, &over_tcp);
  auto taken = publish_group(it.group, *port, "127.0.0.1");
  CHECK_FALSE(taken);
  CHECK(it.here->stop(60s));
}

TEST_CASE("a client ends although its member reads nothing") {
  one_node<counter> it;
  auto group = *it.here->spawn_group([] { return leases{1}; }, {}, group_id{2});
  auto port = publish_group(group, 0, "127.0.0.1");
  REQUIRE(port);
  std::promise<void> suspended;
  std::promise<void> resume;
  {
    caf::actor_system_config cfg;
    configure(cfg);
    caf::actor_system sys{cfg};
    remote_group<leases> remote{sys, {fmt::format("127.0.0.1:{}", *port)}};
    REQUIRE(ask(*remote, acquire{"first"}));
    it.sys.middleman().backend().post([&, go_on = resume.get_future().share()] {
      suspended.set_value();
      go_on.wait();
    });
    suspended.get_future().wait();
    // More than the kernel takes.
    for (auto i = 0; i < 6; ++i)
      caf::anon_send(*remote, acquire{std::string(3 << 20, 'x')});
    CHECK(!ask(*remote, acquire{"last"}));
  }
  resume.set_value();
  CHECK(ask(group, acquire{"later"}));
}

TEST_CASE("no handle ends with a client that has linked to it") {
  one_node<counter> it;
  auto port = publish_group(it.group, 0, "127.0.0.1");
  REQUIRE(port);
  caf::actor_system_config cfg;
  configure(cfg);
  caf::actor_system sys{cfg};
  remote_group<counter> remote{sys, {fmt::format("127.0.0.1:{}", *port)}};
  auto link_and_fail = [](const auto& to) {
    auto ended = std::make_shared<std::promise<void>>();
    to.home_system().spawn([=](caf::event_based_actor* self) {
      // CAF calls it after it has served the later link.
      self->attach_functor([ended] { ended->set_value(); });
      self->link_to(to);
      self->quit(caf::exit_reason::kill);
    });
    ended->get_future().wait();
  };
  link_and_fail(it.group);
  link_and_fail(it.here->groups()->all().at(0).member);
  link_and_fail(*remote);
  CHECK(ask(it.group, add{1}));
  CHECK(ask(*remote, add{1}));
}

TEST_CASE("a word before a query returns a stamp, also in another process") {
  one_node<counter> it;
  auto port = publish_group(it.group, 0, "127.0.0.1");
  REQUIRE(port);
  caf::actor_system_config cfg;
  configure(cfg);
  caf::actor_system sys{cfg};
  remote_group<counter> remote{sys, {fmt::format("127.0.0.1:{}", *port)}};
  for (auto& group : {it.group, *remote}) {
    auto sum = *ask(group, add{5});
    index_t written{*ask(group, get_seen_index{})};
    CHECK(written == ask(it.group, get_state{})->applied_index);
    auto kind_of = [&](auto word) {
      auto [value, stamp] = *ask(group, word, total{});
      CHECK(value == sum);
      CHECK(stamp.index == written);
      CHECK(stamp.age);
      return stamp.kind;
    };
    CHECK(kind_of(read_as::linearizable{}) == read_as::kind::linearizable);
    // The group has no `lease_duration`.
    CHECK(kind_of(read_as::lease{}) == read_as::kind::linearizable);
    CHECK(kind_of(read_as::at_least{written}) == read_as::kind::at_least);
    CHECK(kind_of(read_as::at_most{1h}) == read_as::kind::at_most);
    CHECK(kind_of(read_as::local{}) == read_as::kind::local);
  }
}

TEST_CASE("a command with an id is applied once, through any handle") {
  one_node<counter> it;
  auto port = publish_group(it.group, 0, "127.0.0.1");
  caf::actor_system_config cfg;
  configure(cfg);
  caf::actor_system sys{cfg};
  remote_group<counter> remote{sys, {fmt::format("127.0.0.1:{}", *port)}};
  auto session = *ask(*remote, open_session{1h});
  operation_id first{session, 1};
  CHECK(*ask(it.group, once{first}, add{5}) == 5);
  CHECK(*ask(it.group, once{}, add{1}) == 6);
  CHECK(*ask(*remote, once{first}, add{5}) == 5);
  auto applied = *ask(*remote, fate_of{first});
  CHECK(applied.index.value > session.value);
  CHECK(applied.answer_as<int64_t>() == 5);
  operation_id second{session, 2};
  CHECK(!ask(it.group, fate_of{second})->is_applied());
  CHECK(ask(*remote, once{second}, add{5}).error().code == errc::rejected);
  CHECK(ask(it.group, close_session{session}));
  CHECK(ask(*remote, once{first}, add{5}).error().code == errc::session_ended);
  CHECK(ask(*remote, fate_of{second}).error().code == errc::session_ended);
  CHECK(ask(it.group, fate_of{}).error().text.find("may or may not")
        != std::string::npos);
  CHECK(ask(*remote, open_session{0s}).error().code == errc::invalid_argument);
  CHECK(*ask(it.group, total{}) == 6);
  auto unknown = make_group_error(errc::outcome_unknown, "late", second);
  CHECK(code_of(unknown) == errc::outcome_unknown);
  CHECK(failure_of(unknown).operation == second);
}

TEST_CASE("only a session that a client has opened can hold a lock") {
  one_node<door> it;
  auto port = publish_group(it.group, 0, "127.0.0.1");
  caf::actor_system_config cfg;
  configure(cfg);
  caf::actor_system sys{cfg};
  remote_group<door> remote{sys, {fmt::format("127.0.0.1:{}", *port)}};
  CHECK_FALSE(*ask(*remote, lock_door{}));
  CHECK_FALSE(*ask(it.group, once{}, lock_door{}));
  auto owner = std::make_optional<caf::scoped_actor>(sys);
  auto first = *ask(*remote, open_session{1h, owner->address()});
  auto second = *ask(it.group, open_session{1h});
  CHECK(*ask(*remote, once{first}, lock_door{}));
  CHECK_FALSE(*ask(it.group, once{second}, lock_door{}));
  owner.reset();
  auto end = std::chrono::steady_clock::now() + 60s;
  while (!*ask(it.group, once{second}, lock_door{}))
    REQUIRE(std::chrono::steady_clock::now() < end);
}

TEST_CASE("members refuse what only a newer version of a client knows") {
  one_node<counter> it;
  auto port = publish_group(it.group, 0, "127.0.0.1");
  REQUIRE(port);
  {
    caf::actor_system_config cfg;
    configure(cfg);
    caf::actor_system sys{cfg};
    remote_group<newer_counter> group{sys,
                                      {fmt::format("127.0.0.1:{}", *port)}};
    CHECK(*ask(*group, add{5}) == 5);
    CHECK(ask(*group, reset{}).error().code == errc::invalid_argument);
    CHECK(ask(*group, average{}).error().code == errc::rejected);
  }
  CHECK(*ask(it.group, add{1}) == 6);
}

TEST_CASE("one port serves several groups, and never the wrong one") {
  one_node<counter> it;
  auto port = std::optional{*port_for_groups::open(it.sys, 0, "127.0.0.1")};
  CHECK_FALSE(port_for_groups::open(it.sys, port->number(), "127.0.0.1"));
  auto second = *it.here->spawn_group<counter>({}, group_id{2});
  CHECK(*port->publish(it.group) == group_id{1});
  CHECK(*port->publish(second) == group_id{2});
  caf::actor_system_config cfg;
  configure(cfg);
  caf::actor_system sys{cfg};
  std::vector at{fmt::format("127.0.0.1:{}", port->number())};
  remote_group<counter> unnamed{sys, at};
  remote_group<counter> one{sys, at, group_id{1}};
  remote_group<counter> two{sys, at, group_id{2}};
  remote_group<counter> three{sys, at, group_id{3}};
  CHECK(*ask(*one, add{1}) == 1);
  CHECK(*ask(*two, add{20}) == 20);
  CHECK(*ask(*unnamed, add{1}) == 2);
  CHECK_FALSE(port->publish(*remote_group<counter>{it.sys, {}}));
  // Waits until the client has heard why it has no connection.
  auto is_told = [](const remote_group<counter>& x, std::string_view reason) {
    auto end = std::chrono::steady_clock::now() + 60s;
    while (std::chrono::steady_clock::now() < end)
      for (auto& y : ask(*x, get_state{}).value().symptoms.connections)
        if (y.problem.find(reason) != std::string::npos)
          return true;
    return false;
  };
  CHECK(is_told(three, "group 3 is not published at this port"));
  CHECK(port->publish(*it.here->spawn_group<counter>({}, group_id{3})));
  CHECK(*ask(*three, add{300}) == 300);
  // The end of a group leaves the others alone.
  CHECK(ask(second, leave{}));
  CHECK(is_told(two, "group 2 is not published at this port"));
  CHECK_FALSE(port->publish(second));
  CHECK(*ask(*one, total{}) == 2);
  // Such a port does not say which group it has.
  auto alone = *publish_group(it.group, 0, "127.0.0.1");
  remote_group<counter> lost{
    sys, {fmt::format("127.0.0.1:{}", alone)}, group_id{3}};
  auto refused = ask(*lost, add{300});
  REQUIRE_FALSE(refused);
  CHECK(refused.error().code == errc::no_leader);
  CHECK(refused.error().text.find("may not be group 3") != std::string::npos);
  CHECK(*ask(it.group, total{}) == 2);
  port.reset();
  CHECK(is_told(three, "no connection was accepted"));
}

TEST_CASE("a client can end while a member does not answer its handshake") {
  auto listener = ::net::free_port();
  REQUIRE(listener.listen(2));
  auto addresses = listener.addresses();
  tcp_socket port{listener.release().at(0)};
  // These outlive the actor system, whose end waits for all actors.
  std::vector<tcp_socket> accepted;
  caf::actor_system_config cfg;
  configure(cfg);
  caf::actor_system sys{cfg};
  remote_group<counter> group{sys, addresses};
  // The first connection only shows that the address accepts them.
  while (accepted.size() < 2) {
    ::net::await(port, POLLIN);
    accepted.emplace_back(accept(port.fd(), nullptr, nullptr));
  }
}

TEST_CASE("the end of a client waits until the middleman has connected") {
  auto listener = ::net::free_port();
  REQUIRE(listener.listen(2));
  caf::actor_system_config cfg;
  configure(cfg);
  caf::actor_system sys{cfg};
  caf::scoped_actor middleman{sys};
  auto transport = [&](caf::actor_system&) {
    return caf::actor_cast<caf::io::middleman_actor>(middleman.ptr());
  };
  remote_group<counter> group{sys, listener.addresses(), transport};
  caf::actor dialer;
  caf::response_promise handshake;
  middleman->receive([&](caf::connect_atom, const std::string&, uint16_t) {
    dialer = caf::actor_cast<caf::actor>(middleman->current_sender());
    handshake = middleman->make_response_promise();
  });
  REQUIRE(ask(*group, leave{}));
  // The actor system waits for this actor.
  middleman->monitor(dialer);
  middleman->receive(
    [](caf::get_atom, const caf::node_id& x) {
      return caf::make_message(x, std::string{}, uint16_t{0});
    },
    [](const caf::down_msg&) { FAIL_CHECK("it has not waited"); });
  middleman->wait_for(dialer);
}

TEST_CASE("a client with another state machine is refused") {
  one_node<counter> it;
  auto port = publish_group(it.group, 0, "127.0.0.1");
  REQUIRE(port);
  {
    caf::actor_system_config cfg;
    configure(cfg);
    caf::actor_system sys{cfg};
    remote_group<leases> group{sys, {fmt::format("127.0.0.1:{}", *port)}};
    for (auto i = 0; i < 2; ++i) {
      auto answer = ask(*group, acquire{"ada"});
      REQUIRE_FALSE(answer);
      CHECK(answer.error().code == errc::invalid_argument);
      CHECK(answer.error().text.find("`counter` there, but `leases`")
            != std::string::npos);
    }
  }
  CHECK(*ask(it.group, total{}) == 0);
}

TEST_CASE("a command that its codec cannot decode does not reach the log") {
  one_node<newer_counter> it;
  CHECK(ask(it.group, unreadable{false}).error().text.ends_with("unwritable"));
  CHECK(ask(it.group, unreadable{}).error().code == errc::invalid_argument);
  CHECK(ask(it.group, add{1}));
}

#ifdef TEST_CAF_OPENSSL

namespace {

/// Two processes that trust one certificate.
void configure_with_certificate(caf::actor_system_config& cfg) {
  configure(cfg);
  configure_tls(cfg, {"remote_tls_certificate.pem", "remote_tls_key.pem",
                      "remote_tls_certificate.pem"});
}

void configure_without_certificate(caf::actor_system_config& cfg) {
  configure(cfg);
  cfg.load<caf::openssl::manager>();
}

/// Fails a handshake while two of CAF's sessions on the same thread wait for
/// input, and checks that they go on.
void fail_beside_other_sessions(caf::actor_system& sys) {
  auto connected_sockets = [] {
    std::array<int, 2> ends{};
    REQUIRE(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data())
            == 0);
    return std::array{tcp_socket{ends[0]}, tcp_socket{ends[1]}};
  };
  auto can_read = [](caf::openssl::session& from, const tcp_socket& socket) {
    size_t size = 0;
    char byte = 0;
    return from.read_some(size, socket.fd(), &byte, 1)
           != caf::openssl::rw_state::failure;
  };
  auto ends = connected_sockets();
  auto client = caf::openssl::make_session(sys, ends[0].fd(), false);
  auto server = caf::openssl::make_session(sys, ends[1].fd(), true);
  REQUIRE((client && server));
  for (int i = 0; i < 3; ++i)
    REQUIRE((can_read(*client, ends[0]) && can_read(*server, ends[1])));
  for (auto* session : {client.get(), server.get()}) {
    auto health_check = connected_sockets();
    ::shutdown(health_check[0].fd(), SHUT_WR);
    REQUIRE(!caf::openssl::make_session(sys, health_check[1].fd(), true));
    CHECK(can_read(*session, ends[session == client.get() ? 0 : 1]));
  }
}

} // namespace

TEST_CASE("a published group can be used over TLS, with certificates only") {
  auto made = std::system(
    "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes "
    "-subj /CN=raft -days 2 -keyout remote_tls_key.pem "
    "-out remote_tls_certificate.pem 2>/dev/null");
  if (made != 0) {
    MESSAGE("skipped: there is no openssl to make a certificate");
    return;
  }
  {
    one_node<counter> it{&configure_with_certificate};
    auto port = publish_group(it.group, 0, "127.0.0.1", &over_tls);
    REQUIRE(port);
    count_remotely(*port, &configure_with_certificate, &over_tls);
    fail_beside_other_sessions(it.sys);
  }
  std::filesystem::remove("remote_tls_key.pem");
  std::filesystem::remove("remote_tls_certificate.pem");
  one_node<counter> it{&configure_without_certificate};
  CHECK_FALSE(publish_group(it.group, 0, "127.0.0.1", &over_tls));
}

#endif

TEST_CASE("a stopped group rejects requests at once") {
  one_node<counter> it;
  CHECK(it.ask<int64_t>(add{1}) == errc::none);
  SUBCASE("after `leave`, and the node still stops cleanly") {
    CHECK(it.ask<>(leave{}) == errc::none);
    CHECK(it.text == "");
    CHECK(it.ask<int64_t>(add{1}) == errc::rejected);
    CHECK_FALSE(it.here->spawn_group<counter>());
    CHECK(it.here->stop(60s));
  }
  SUBCASE("after the node was stopped") {
    CHECK(it.here->stop(60s));
  }
  CHECK(it.ask<int64_t>(add{1}) == errc::rejected);
  CHECK(it.ask<int64_t>(local{}, total{}) == errc::rejected);
  CHECK(it.ask<configuration>(get_members{}) == errc::rejected);
}

namespace {

/// Blocks the I/O thread in `apply` until the test releases it.
struct held_counter {
  using commands = list<add>;
  using queries = list<total>;
  static constexpr bool quick = true;
  static constexpr bool snapshots = false;

  int64_t apply(index_t, const add& x) {
    reached.set_value();
    released.get_future().wait();
    return x.amount;
  }

  int64_t query(const total&) {
    return 0;
  }

  static inline std::promise<void> reached;
  static inline std::promise<void> released;
};

} // namespace

TEST_CASE(
  "a command is not reported as not done if its member stops too late") {
  one_node<held_counter> it;
  auto response = it.self->request(it.group, 60s, add{1});
  auto reached = held_counter::reached.get_future().wait_for(60s);
  REQUIRE((reached == std::future_status::ready));
  CHECK_FALSE(it.here->stop(10ms));
  held_counter::released.set_value();
  auto code = errc::none;
  std::move(response).receive(
    [](int64_t) {}, [&](const caf::error& why) { code = code_of(why); });
  CHECK(code != errc::rejected);
}

namespace {

bool has(const std::string& text, std::string_view part) {
  return text.find(part) != std::string::npos;
}

/// Runs a task of the test in its command and in its query, which is not const.
template <bool IsQuick>
struct errand {
  using commands = list<add>;
  using queries = list<total>;
  static constexpr bool quick = IsQuick;
  static constexpr bool snapshots = true;

  int64_t apply(index_t, const add&) {
    return query(total{});
  }

  int64_t query(const total&) {
    if (task)
      task();
    return ++calls;
  }

  static inline std::function<void()> task;
  int64_t calls = 0;
};

} // namespace

TEST_CASE("whatever would block a thread of the node refuses at once") {
  one_node<errand<false>> it{&configure, true};
  auto quick = *it.here->spawn_group<errand<true>>({}, group_id{2});
  REQUIRE(ask(quick, total{}));
  std::promise<std::vector<failure>> tried;
  auto try_all = [&] {
    auto error_of = [](const auto& x) { return x ? failure{} : x.error(); };
    std::vector<failure> found{
      error_of(ask(it.group, total{})),
      error_of(publish_group(it.group, 0, "127.0.0.1")),
      error_of(it.here->spawn_group<counter>({}, group_id{3})),
      error_of(node::start(it.sys, {.members = {}}))};
    CHECK_FALSE(it.here->stop(60s));
    // It does not block.
    remote_group<counter> other{it.sys, {}};
    tried.set_value(found);
  };
  SUBCASE("in the function of while_leading") {
    while_leading(
      it.group,
      [&](term_t) {
        try_all();
        return caf::actor{};
      },
      100ms);
  }
  SUBCASE("in a state machine, which may wait for other groups") {
    errand<false>::task = [&] {
      CHECK(ask(quick, total{}));
      CHECK_FALSE(it.here->stop(60s));
      tried.set_value({ask(it.group, total{}).error()});
    };
    CHECK(ask(it.group, add{}));
  }
  SUBCASE("in a quick state machine") {
    errand<true>::task = try_all;
    CHECK(ask(quick, total{}));
  }
  SUBCASE("in the log function") {
    std::unique_lock guard{it.log_mutex};
    it.at_next_line = try_all;
    guard.unlock();
    CHECK(ask(it.group, make_snapshot{}));
  }
  for (auto& x : tried.get_future().get()) {
    CHECK(x.code == errc::rejected);
    CHECK(has(x.text, "a thread of your own"));
  }
  errand<false>::task = errand<true>::task = nullptr;
  CHECK(ask(it.group, add{}));
  CHECK(it.here->stop(60s));
}

TEST_CASE("the I/O thread of a process without a node cannot ask, either") {
  std::promise<errc> code;
  caf::actor_system_config cfg;
  configure(cfg);
  caf::actor_system sys{cfg};
  remote_group<counter> group{sys, {}};
  sys.middleman().backend().post(
    [&] { code.set_value(ask(*group, total{}).error().code); });
  CHECK(code.get_future().get() == errc::rejected);
}

TEST_CASE(
  "a node that is destroyed on the I/O thread stops in the background") {
  std::promise<timespan> took;
  one_node<counter> it;
  REQUIRE(ask(it.group, add{1}));
  it.self->monitor(it.group);
  it.sys.middleman().backend().post([&] {
    auto begin = std::chrono::steady_clock::now();
    it.here.reset();
    took.set_value(std::chrono::steady_clock::now() - begin);
  });
  // Waiting for itself would take all the time that a destructor has.
  CHECK((took.get_future().get() < 5s));
  it.self->receive([](const caf::down_msg&) {});
}

TEST_CASE("nothing waits in the simulation") {
  std::vector<failure> found;
  auto try_all = [&](const group_of<counter>& group) {
    found.push_back(ask(group, total{}).error());
    found.push_back(publish_group(group, 0, "127.0.0.1").error());
  };
  testing::cluster_settings cfg;
  cfg.members = 1;
  cfg.use<counter>();
  cfg.application = [&](server_id, group_id, const group_actor& member) {
    auto group = typed_group<counter>(member);
    try_all(group);
    CHECK_THROWS_AS(remote_group<counter>(group.home_system(), {}),
                    std::runtime_error);
    while_leading(group, [&, group](term_t) {
      try_all(group);
      return caf::actor{};
    });
    return nullptr;
  };
  testing::sim_cluster sim{cfg};
  sim.start_all();
  CHECK(sim.run_until([&] { return found.size() == 4; }, 10s));
  for (auto& x : found)
    CHECK(has(x.text, "sim_cluster::submit"));
}

TEST_CASE("a node warns of queries that are not const, and undoes their "
          "changes") {
  one_node<counter> it{&configure, true};
  CHECK_FALSE(it.has_logged("is not const"));
  auto group = *it.here->spawn_group<errand<true>>({}, group_id{2});
  CHECK(it.has_logged("group 2 is not const"));
  CHECK(*ask(group, total{}) == 1);
  CHECK(*ask(group, total{}) == 1);
  CHECK(it.has_logged("a query has changed the state"));
}

TEST_CASE("a query that takes long is named as the reason why requests fail") {
  one_node<counter> it;
  settings cfg;
  cfg.heartbeat_interval = 10ms;
  cfg.election_timeout = 100ms;
  cfg.request_timeout = 300ms;
  auto group = *it.here->spawn_group<errand<false>>(cfg, group_id{2});
  while (!ask(group, add{}))
    ; // The first leader may need more time than a request has.
  std::promise<void> released;
  errand<false>::task = [over = released.get_future().share()] { over.wait(); };
  auto query = ask(group, local{}, total{});
  auto write = ask(group, add{});
  auto findings = explain(*ask(group, get_state{}));
  released.set_value();
  CHECK(it.here->stop(60s));
  errand<false>::task = nullptr;
  CHECK(query.error().code == errc::overloaded);
  CHECK_FALSE(has(query.error().text, "leader"));
  CHECK(write.error().code == errc::outcome_unknown);
  CHECK(has(write.error().text, "A query takes long"));
  CHECK(std::ranges::count(findings, "machine_slow", &finding::code) == 1);
}

TEST_CASE(
  "a query that throws is rejected, and the state machine keeps working") {
  one_node<moody_counter> it;
  CHECK(it.ask<int64_t>(add{1}) == errc::none);
  CHECK(it.ask<int64_t>(total{}) == errc::rejected);
  CHECK(it.text.find("the sum is odd") != std::string::npos);
  CHECK(it.ask<int64_t>(add{1}) == errc::none);
  CHECK(it.ask<int64_t>(total{}) == errc::none);
}

TEST_CASE(
  "without a `log` function the reason of a fatal error goes to stderr") {
  auto ended = run_apart([] {
    one_node<moody_counter> it;
    it.ask<int64_t>(add{-1});
  });
  INFO(ended.text);
  CHECK(ended.status == EXIT_FAILURE);
  CHECK(ended.text.find("the state machine failed at entry")
        != std::string::npos);
  CHECK(ended.text.find("the amount is negative") != std::string::npos);
}

} // namespace application
