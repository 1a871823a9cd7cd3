// Compiled alone, since it registers state machines.
//
// Messages between groups. The machines number their letters themselves, so the checks use
// nothing that the library has counted.

#include "caf/raft/all.hpp"
#include "caf/raft/catalog/catalog_messages.hpp"
#include "caf/raft/testing/message_trial.hpp"

#include "fixtures/scratch_directory.hpp"
#include "seeds.hpp"

#include <random>

namespace messages_test {

using namespace caf::raft;
using namespace caf::raft::testing;
using namespace std::chrono_literals;
using in_machine::delivery_failure;

/// Makes a group send letters.
struct write {
  std::string from;
  std::string to;
  int64_t count = 1;
  bool asks = false;
  /// "poison" makes the receiver throw, and "faint" the sender.
  std::string text{};
};

struct letter {
  std::string from;
  int64_t number = 0;
  std::string text{};
};

/// Only version 2 knows it.
struct new_letter {
  letter content;
};

struct read_books {};

struct read_backlog {
  std::string to;
};

using numbers = std::vector<int64_t>;

/// Each by the name of the other group.
struct books {
  std::map<std::string, int64_t> sent;
  std::map<std::string, numbers> got;
  std::map<std::string, numbers> asked;
  std::map<std::string, numbers> answers;
  std::map<std::string, numbers> returned;
  std::vector<delivery_failure> reasons;
};

/// Names that are numbers stand for groups outside of a catalog.
in_machine::group_address address_of(const std::string& name) {
  if (!name.empty() && std::isdigit(name[0]) != 0)
    return group_id{std::stoul(name)};
  return name;
}

std::string name_of(const in_machine::group_address& x) {
  return x.id ? to_string(x.id) : x.name;
}

/// Stands for a program that was changed without a new version.
bool forgets_letters = false;

struct office_v1 {
  using commands = list<write, letter, in_machine::undelivered<letter>,
                        in_machine::answered<letter, int64_t>>;
  using queries = list<read_books, read_backlog>;
  static constexpr bool quick = true;
  static constexpr bool snapshots = true;

  bool apply(index_t, const write& x) {
    for (auto i = 0; i < x.count; ++i) {
      letter next{x.from, ++kept.sent[x.to], x.text};
      if (x.asks) {
        kept.asked[x.to].push_back(next.number);
        outbox.ask(address_of(x.to), next);
      } else if (!forgets_letters) {
        outbox.send(address_of(x.to), next);
      }
    }
    if (x.text == "faint")
      throw std::domain_error{x.text};
    return outbox.is_full(address_of(x.to));
  }

  int64_t apply(index_t, const letter& x) {
    if (x.text == "poison")
      throw std::domain_error{x.text};
    kept.got[x.from].push_back(x.number);
    return x.number;
  }

  bool apply(index_t, const in_machine::undelivered<letter>& x) {
    kept.returned[name_of(x.to)].push_back(x.message.number);
    kept.reasons.push_back(x.reason);
    return true;
  }

  bool apply(index_t, const in_machine::answered<letter, int64_t>& x) {
    kept.answers[name_of(x.by)].push_back(x.answer.value_or(0));
    return true;
  }

  books query(read_books) const {
    return kept;
  }

  uint64_t query(const read_backlog& x) const {
    return outbox.backlog(address_of(x.to));
  }

  books kept;
  in_machine::outbox<office_v1> outbox;
};

struct office
  : in_machine::next_version<
      office_v1, list<new_letter, in_machine::undelivered<new_letter>>> {
  using office_v1::apply;

  bool apply(index_t index, const write& x) {
    outbox.send(x.to, new_letter{{x.from, ++kept.sent[x.to]}});
    return office_v1::apply(index, x);
  }

  int64_t apply(index_t index, const new_letter& x) {
    return apply(index, x.content);
  }

  bool apply(index_t index, const in_machine::undelivered<new_letter>& x) {
    return apply(index, in_machine::undelivered<letter>{x.to, x.message.content,
                                                        x.reason});
  }

  template <class Archive>
  friend void fields(Archive& ar, office& x) {
    ar(x.inherited());
  }

  in_machine::outbox<office> outbox;
};

/// Has the flaw that the text of its commands names. Their answers do not show it.
struct careless {
  using commands = list<write, letter, in_machine::undelivered<letter>>;
  using queries = list<read_books, read_backlog>;

  bool apply(index_t, const write& x) {
    static int64_t calls = 0;
    flaw = x.text == "state" ? std::to_string(++calls) : x.text;
    if (flaw == "message")
      outbox.send(x.to, letter{x.from, ++calls});
    if (flaw == "unsaved")
      unsaved = ++calls;
    return true;
  }

  int64_t apply(index_t, const letter&) {
    return 0;
  }

  bool apply(index_t, const in_machine::undelivered<letter>&) {
    return true;
  }

  int64_t query(read_books) const {
    return flaw == "no answer" ? throw std::domain_error{flaw} : unsaved;
  }

  uint64_t query(const read_backlog&) {
    if (flaw == "query")
      flaw.clear();
    return 0;
  }

  bytes save() const {
    return to_bytes(flaw);
  }

  void load(bytes_view from) {
    flaw = as_text(from);
    if (flaw == "load")
      throw std::domain_error{"no such format"};
  }

  std::string flaw;
  int64_t unsaved = 0;
  in_machine::outbox<careless> outbox;
};

struct publish {
  group_id to;
};

struct read_results {};

/// A machine of another type, which writes to offices.
struct press {
  using commands = list<publish, in_machine::undelivered<letter>,
                        in_machine::answered<letter, int64_t>>;
  using queries = list<read_results>;
  static constexpr bool snapshots = true;

  bool apply(index_t, publish x) {
    outbox.ask<office_v1>(x.to, letter{"press", 7});
    return true;
  }

  bool apply(index_t, const in_machine::undelivered<letter>& x) {
    results += to_string(x.reason);
    return true;
  }

  bool apply(index_t, const in_machine::answered<letter, int64_t>& x) {
    results += std::to_string(x.answer.value_or(0));
    return true;
  }

  std::string query(read_results) const {
    return results;
  }

  std::string results;
  in_machine::outbox<press> outbox;
};

/// Has the fields of a letter, and means something else.
struct shred {
  std::string from;
  int64_t number = 0;
};

/// Shares its first command with offices.
struct shredder {
  using commands = list<write, shred>;
  using queries = list<>;

  bool apply(index_t, const write&) {
    return true;
  }

  int64_t apply(index_t, const shred& x) {
    return -x.number;
  }
};

} // namespace messages_test

CAF_RAFT_REGISTER_FROM(raft::first_application_type_id + 1500,
                       messages_test::office, messages_test::office_v1,
                       messages_test::careless)

namespace messages_test {

namespace {

numbers from_one_to(int64_t last) {
  numbers result(last);
  std::iota(result.begin(), result.end(), 1);
  return result;
}

void check_books(std::map<std::string, books> all) {
  int64_t delivered = 0;
  for (auto& from : all) {
    auto& sender = from.second;
    for (auto& to : all) {
      INFO(from.first, " to ", to.first);
      CHECK(to.second.got[from.first] == from_one_to(sender.sent[to.first]));
      CHECK(sender.answers[to.first] == sender.asked[to.first]);
      CHECK(sender.returned[to.first].empty());
      delivered += sender.sent[to.first];
    }
    CHECK(sender.returned["nowhere"] == from_one_to(sender.sent["nowhere"]));
  }
  CHECK(delivered > 0);
}

bool contains(std::string_view text, std::string_view part) {
  return text.find(part) != text.npos;
}

in_actor::task<> write_later(caf::scheduled_actor* self,
                             in_catalog::handle_of<office_v1> catalog,
                             write x) {
  in_catalog::open which{x.from};
  auto group = co_await in_actor::request(catalog, which);
  co_await in_actor::sleep_for(self, 5s);
  std::ignore = co_await in_actor::request(*group, x);
}

in_actor::task<> remove_later(caf::scheduled_actor* self,
                              in_catalog::handle_of<office_v1> catalog,
                              in_catalog::remove x) {
  co_await in_actor::sleep_for(self, 7s);
  std::ignore = co_await in_actor::request(catalog, x);
}

in_actor::task<> resume(caf::scheduled_actor*, in_catalog::node_handle catalog,
                        std::string& report) {
  in_catalog::end_restore all;
  auto answer = co_await in_actor::request(catalog, all);
  report = *answer;
}

in_actor::task<> begin_to_replace(caf::scheduled_actor*,
                                  in_catalog::node_handle catalog) {
  in_catalog::begin_restore step;
  step.replaced = step.names = {"a", "b", "c"};
  auto ok = co_await in_actor::request(catalog, step);
  CHECK(ok);
}

constexpr size_t largest_command = 64 << 10;

constexpr server_id node_1{1};

/// Groups a and b are on the nodes 1 to 3, and c is alone on node 5.
struct offices {
  explicit offices(bool has_groups = true, uint64_t seed = 1,
                   const in_catalog::options& cfg = options())
    : all(settings_for(seed), [this, cfg](server_id id) {
        auto result = updated.contains(id) ? program_of<office>(cfg)
                                           : program_of<office_v1>(cfg);
        result.types.has_outbox = id != without_outbox;
        return result;
      }) {
    if (!has_groups)
      return;
    all.settle(node_1, 60s).value();
    create("a");
    create("b");
    all.ask(node_1, in_catalog::create{"c", {server_id{5}}}).value();
  }

  static in_catalog::options options() {
    return {.groups = {.max_command_bytes = largest_command},
            .halt_failed_groups = true};
  }

  cluster_settings settings_for(uint64_t seed) {
    cluster_settings result;
    result.members = 5;
    result.seed = seed;
    result.group.wall_clock = [] { return wall_time{}; };
    result.events = [this](const run_event& x) {
      if (auto* y = std::get_if<message_sent>(&x.what))
        traffic += y->group != in_catalog::own_group ? 1 : 0;
    };
    return result;
  }

  void create(const std::string& name) {
    all.ask(node_1, in_catalog::create{name, {node_1, node_1 + 1, node_1 + 2}})
      .value();
  }

  /// They make a backup long if node 4 is slow. The group "last" is saved after them.
  void create_slow_groups() {
    for (auto i = 0; i < 20; ++i)
      all
        .ask(node_1,
             in_catalog::create{"slow" + std::to_string(i), {server_id{4}}})
        .value();
    all.ask(node_1, in_catalog::create{"last", {server_id{5}}}).value();
  }

  template <class Request>
  auto ask(const std::string& group, const Request& x) {
    return updated.contains(node_1)
             ? all.ask_group<office>(node_1, group, x)
             : all.ask_group<office_v1>(node_1, group, x);
  }

  bool send(const write& x) {
    return *ask(x.from, x);
  }

  void deliver(const write& x) {
    send(x);
    all.await_messages(60s).value();
  }

  books of(const std::string& group) {
    return *ask(group, read_books{});
  }

  void crash(uint64_t id) {
    sim.crash(server_id{id}, crash_kind::power);
    sim.run_for(5s);
  }

  void update(uint64_t id) {
    updated.emplace(id);
    crash(id);
    sim.start(server_id{id});
    sim.run_for(3s);
  }

  /// The codes and texts of the findings of all members, and of the catalog.
  std::string findings() {
    auto found = explain_catalog(*all.ask(node_1, in_catalog::get_overview{}));
    for (auto& group : all.statuses())
      for (auto& x : group.second)
        std::ranges::move(explain(x), std::back_inserter(found));
    std::string result;
    for (auto& x : found)
      result += std::string{x.code} + ": " + x.text + "\n";
    return result;
  }

  bool is_any_held() {
    return std::ranges::any_of(all.statuses(), [](auto& x) {
      return x.second.front().symptoms.outbox.is_held;
    });
  }

  scratch_directory home;
  std::string backup = home.path + "/backup";
  std::set<server_id> updated;
  /// A node whose program is from before the outbox.
  server_id without_outbox;
  size_t traffic = 0;
  sim_catalog all;
  sim_cluster& sim = all.cluster();
};

} // namespace

TEST_CASE("messages are applied once and in order, also after a restore") {
  seed_range{"messages", 8}.run([](uint64_t seed) {
    std::mt19937_64 rng{seed};
    auto next = [&](const std::string& group) {
      const char* receivers[] = {"a", "b", "c", "a", "b", "c", "nowhere"};
      return write{group, receivers[rng() % 7],
                   static_cast<int64_t>(1 + rng() % 3), rng() % 3 == 0};
    };
    auto trial = try_messages<office, office_v1>(seed, {"a", "b", "c"}, next,
                                                 read_books{});
    check_books(trial.answers);
    INFO("after the restore");
    check_books(trial.restored);
  });
}

TEST_CASE("a trial of messages finds the flaws of a machine") {
  const std::pair<const char*, const char*> flaws[] = {
    {"state", "have different states"},
    {"message", "send different messages"},
    {"unsaved", "answer a query differently"},
    {"no answer", "does not answer"},
    {"query", "a query changes the state"},
    {"load", "no such format"},
  };
  for (auto& x : flaws) {
    auto next = [&](const std::string& group) {
      return write{group, group, 1, false, x.first};
    };
    CHECK_THROWS_WITH(try_messages<careless>(1, {"a"}, next, read_books{}),
                      doctest::Contains(x.second));
  }
}

TEST_CASE_FIXTURE(offices, "groups sleep when their messages are delivered") {
  deliver({"a", "b", 3, true});
  deliver({"a", "c", 3});
  CHECK(of("a").answers["b"] == numbers{1, 2, 3});
  sim.run_for(30s);
  auto before = traffic;
  sim.run_for(60s);
  CHECK(traffic == before);
}

TEST_CASE_FIXTURE(offices, "a message comes back if there is no receiver") {
  deliver({"a", "d"});
  create("d");
  deliver({"a", "d"});
  CHECK(of("d").got["a"] == numbers{2});
  all.ask(node_1, in_catalog::remove{"d"}).value();
  sim.run_for(1s);
  deliver({"a", "d"});
  deliver({"a", ""});
  deliver({"a", to_string(in_catalog::own_group)});
  using enum delivery_failure;
  CHECK(of("a").reasons
        == std::vector{no_such_group, removed, no_such_group, no_such_group});
  CHECK(of("a").returned["d"] == numbers{1, 3});
  create("d");
  deliver({"a", "d"});
  CHECK(of("d").got["a"] == numbers{4});
}

TEST_CASE_FIXTURE(offices, "a new group of the same name is another sender") {
  deliver({"a", "b"});
  deliver({"a", "b"});
  all.ask(node_1, in_catalog::remove{"a"}).value();
  create("a");
  deliver({"a", "b"});
  CHECK(of("b").got["a"] == numbers{1, 2, 1});
}

TEST_CASE_FIXTURE(offices, "a receiver that is down fills only its backlog") {
  constexpr int64_t limit = in_machine::max_backlog;
  crash(5);
  CHECK(!send({"a", "c", limit - 1}));
  CHECK(send({"a", "c", 3}));
  send({"a", "b"});
  sim.run_for(200ms);
  CHECK(of("b").got["a"] == numbers{1});
  CHECK(of("a").returned["c"] == numbers{limit + 1, limit + 2});
  CHECK(of("a").reasons.at(0) == delivery_failure::backlog_full);
  CHECK(*ask("a", read_backlog{"c"}) == limit);
  sim.run_for(15s);
  for (auto* part : {"messages_stalled: Messages to group \"c\"",
                     "backlog_full", "senders_stalled"})
    CHECK(contains(findings(), part));
  auto metrics = metrics_of(all.statuses().begin()->second.front());
  auto waiting = std::ranges::find(metrics, "raft_outbox_messages",
                                   &metric::name);
  REQUIRE(waiting != metrics.end());
  CHECK(waiting->samples.at(0).value == limit);
  sim.start(server_id{5});
  all.await_messages(60s).value();
  CHECK(of("c").got["a"] == from_one_to(limit));
  CHECK(!contains(findings(), "stalled"));
  CHECK(!contains(findings(), "backlog"));
}

TEST_CASE("a stall ends although its last acknowledgment has timed out") {
  auto cfg = offices::options();
  cfg.groups.request_timeout = 300ms;
  offices it{true, 1, cfg};
  auto slow_senders = [&](timespan by) {
    for (uint64_t i = 1; i <= 3; ++i)
      it.sim.slow_disk(server_id{i}, by);
  };
  it.sim.run_for(5s);
  it.deliver({"a", "c"});
  it.sim.pause(server_id{5});
  it.send({"a", "c"});
  it.sim.run_for(5s);
  REQUIRE(contains(it.findings(), "messages_stalled"));
  slow_senders(400ms);
  it.sim.resume(server_id{5});
  it.sim.run_for(15s);
  slow_senders(0ms);
  it.sim.run_for(5s);
  CHECK(it.of("c").got["a"] == numbers{1, 2});
  CHECK(!contains(it.findings(), "stalled"));
}

TEST_CASE_FIXTURE(offices, "a silent receiver is named before any timeout") {
  deliver({"a", "c"});
  sim.pause(server_id{5});
  send({"a", "c"});
  sim.run_for(3500ms);
  auto id = all.ask(node_1, in_catalog::list{"a"})->front().id;
  sim.crash(server_id{5}, crash_kind::power);
  CHECK(std::ranges::any_of(all.statuses().at(id), [](auto& x) {
    return !x.symptoms.stalled_receivers.empty();
  }));
}

TEST_CASE_FIXTURE(offices, "a message that an operator skips is refused") {
  send({"a", "b", 1, false, "poison"});
  send({"a", "b"});
  sim.run_for(5s);
  auto halt
    = all.ask(node_1, in_catalog::get_overview{}).value().problems.at(0);
  all.ask(node_1, in_catalog::mend_group{"b", halt.entry}).value();
  all.await_messages(60s).value();
  CHECK(of("a").reasons == std::vector{delivery_failure::refused});
  CHECK(of("b").got["a"] == numbers{2});
}

TEST_CASE_FIXTURE(offices,
                  "a member halts if it sends other messages than before") {
  deliver({"a", "b"});
  crash(3);
  forgets_letters = true;
  sim.start(server_id{3});
  sim.run_for(10s);
  forgets_letters = false;
  CHECK(contains(findings(), "that this member has not sent"));
}

TEST_CASE_FIXTURE(offices, "no client can send a notice") {
  CHECK(!ask("a", in_machine::undelivered<letter>{"b"}));
  CHECK(!ask("a", in_machine::answered<letter, int64_t>{"b"}));
  CHECK(of("a").reasons.empty());
}

TEST_CASE_FIXTURE(offices, "a command that throws sends nothing") {
  deliver({"a", "b"});
  CHECK(!ask("a", write{"a", "b", 1, false, "faint"}));
  sim.run_for(5s);
  CHECK(of("b").got["a"] == numbers{1});
}

TEST_CASE_FIXTURE(offices, "a message waits for the version of its receiver") {
  all.save(node_1, backup).value();
  for (auto id : {1, 2, 3, 4})
    update(id);
  send({"a", "c"});
  sim.run_for(10s);
  CHECK(*ask("a", read_backlog{"c"}) == 2);
  update(5);
  all.await_messages(60s).value();
  CHECK(of("c").got["a"] == numbers{1, 2});
  INFO("and the catalog warns until a backup has the new version");
  all.ask(node_1, in_catalog::drop_versions{2}).value();
  sim.run_for(10s);
  CHECK(contains(findings(), "backup_needs_version"));
  all.save(node_1, backup).value();
  CHECK(!contains(findings(), "backup_needs_version"));
}

TEST_CASE_FIXTURE(offices, "a restore that undoes no message names none") {
  deliver({"a", "b", 2});
  deliver({"b", "c", 1});
  all.save(node_1, backup).value();
  deliver({"a", "c"});
  CHECK(all.restore(node_1, backup, {"b", true})->in_doubt == "");
}

TEST_CASE_FIXTURE(offices, "the restore of one group names what is in doubt") {
  deliver({"a", "b", 2});
  deliver({"b", "c", 1});
  all.save(node_1, backup).value();
  deliver({"a", "b", 3});
  deliver({"b", "c", 2});
  auto text = all.restore(node_1, backup, {"b", true})->in_doubt;
  CAPTURE(text);
  CHECK(std::ranges::count(text, '\n') == 2);
  for (auto* part :
       {R"("a" to "b" after number 2 )", "up to number 5 ", "are lost",
        R"("b" to "c" after number 1 )", "up to number 3 ", "no longer knows"})
    CHECK(contains(text, part));
  INFO("which any node can tell again");
  std::string again;
  all.spawn<office_v1>(node_1 + 1, [&](caf::scheduled_actor* self,
                                       auto catalog) {
    return resume(self, caf::actor_cast<in_catalog::node_handle>(catalog),
                  again);
  });
  sim.run_for(5s);
  CHECK(again.ends_with(text));
  INFO("and later messages arrive in both directions");
  deliver({"a", "b"});
  deliver({"b", "c"});
  CHECK(of("b").got["a"] == numbers{1, 2, 6});
  CHECK(of("c").got["b"] == numbers{1, 2, 3, 2});
}

TEST_CASE_FIXTURE(offices,
                  "a restore that keeps groups ends no other's pause") {
  deliver({"a", "b"});
  all.save(node_1, backup).value();
  all.spawn<office_v1>(node_1, [](caf::scheduled_actor* self, auto catalog) {
    return begin_to_replace(self,
                            caf::actor_cast<in_catalog::node_handle>(catalog));
  });
  sim.run_for(1s);
  for (const auto* only : {"", "c"})
    CHECK(contains(all.restore(node_1 + 1, backup, {only})->in_doubt,
                   "Another restore has yet to replace group \"a\""));
  CHECK(all.ask(node_1, in_catalog::get_overview{})->problems.size() == 3);
  CHECK(all.restore(node_1, backup, {.replace = true})->in_doubt == "");
  deliver({"a", "b"});
  CHECK(of("b").got["a"] == numbers{1, 2});
}

TEST_CASE_FIXTURE(offices, "a restore names the first messages of a sender") {
  all.save(node_1, backup).value();
  deliver({"a", "b", 3});
  CHECK(contains(all.restore(node_1, backup, {"a", true})->in_doubt,
                 "up to number 3 "));
}

TEST_CASE_FIXTURE(offices,
                  "a restore from two backups names their difference") {
  deliver({"a", "b"});
  all.save(node_1, backup).value();
  deliver({"a", "b", 3});
  all.save(node_1, backup + "2").value();
  offices next{false, 2};
  next.all.restore(node_1, backup, {"a"}).value();
  CHECK(contains(next.all.restore(node_1, backup + "2")->in_doubt,
                 "up to number 4 "));
}

TEST_CASE_FIXTURE(offices,
                  "a restore admits that it cannot ask removed groups") {
  deliver({"a", "c"});
  all.save(node_1, backup).value();
  all.ask(node_1, in_catalog::remove{"c"}).value();
  CHECK(contains(all.restore(node_1, backup, {"b", true})->in_doubt,
                 "not checked"));
  deliver({"a", "c"});
  CHECK(of("a").reasons == std::vector{delivery_failure::removed});
  INFO("also if no other group is left");
  all.ask(node_1, in_catalog::remove{"a"}).value();
  CHECK(contains(all.restore(node_1, backup, {"b", true})->in_doubt,
                 "not checked"));
}

TEST_CASE_FIXTURE(offices, "a sender that was replaced delivers no more") {
  constexpr server_id node_5{5};
  all.ask(node_1, in_catalog::create{"d", {node_5 - 2, node_5 - 1, node_5}})
    .value();
  deliver({"c", "d"});
  all.save(node_1, backup).value();
  all.spawn<office_v1>(node_5, [](caf::scheduled_actor* self, auto catalog) {
    return write_later(self, catalog, {"c", "d", 3});
  });
  sim.run_for(2s);
  for (auto id : sim.ids())
    sim.network().cut(id, node_5);
  sim.run_for(15s);
  CHECK(
    !contains(all.restore(node_1, backup, {"c", true})->in_doubt, "messages"));
  // Node 5 reaches the receiver again, but does not hear of the restore.
  auto leader = sim.leader(in_catalog::own_group);
  sim.network().mend_all();
  sim.network().cut(leader, node_5);
  sim.run_for(20s);
  CHECK(of("d").got["c"] == numbers{1});
}

TEST_CASE_FIXTURE(offices,
                  "a restore warns of a former group that is cut off") {
  all.save(node_1, backup).value();
  for (auto id : sim.ids())
    sim.network().cut(id, server_id{5});
  SUBCASE("before the catalog has noticed that") {
    sim.run_for(1ms);
  }
  SUBCASE("and afterwards") {
    sim.run_for(60s);
  }
  auto text = all.restore(node_1, backup, {.replace = true})->in_doubt;
  CAPTURE(text);
  CHECK(text.starts_with(R"(The former group "c" has not answered)"));
  CHECK(std::ranges::count(text, '\n') == 1);
  INFO("and so does its repetition at another node, until the group has ended");
  CHECK(all.restore(node_1 + 1, backup, {"c", true})->in_doubt == text);
  sim.network().mend_all();
  sim.run_for(20s);
  CHECK(all.restore(node_1, backup, {"c", true})->in_doubt == "");
  crash(5);
  CHECK(all.restore(node_1, backup, {"c", true})->in_doubt == "");
}

TEST_CASE_FIXTURE(offices,
                  "a node without an outbox checks the messages of others") {
  all.save(node_1, backup).value();
  deliver({"a", "b"});
  without_outbox = server_id{4};
  crash(4);
  sim.start(without_outbox);
  sim.run_for(10s);
  CHECK(contains(all.restore(without_outbox, backup, {"b", true})->in_doubt,
                 "are lost"));
}

TEST_CASE_FIXTURE(offices, "a new catalog learns of messages from the backup") {
  deliver({"b", "c"});
  all.save(node_1, backup).value();
  offices next{false, 2};
  next.all.settle(node_1, 60s).value();
  next.without_outbox = server_id{4};
  next.crash(4);
  next.sim.start(server_id{4});
  next.sim.run_for(10s);
  CHECK(!next.all.restore(server_id{4}, backup, {"a"}));
  CHECK(contains(next.all.restore(server_id{4}, backup, {"a"})->in_doubt,
                 R"("b" is in the backup)"));
}

TEST_CASE_FIXTURE(offices,
                  "a restore that is repeated at another node warns, too") {
  all.ask(node_1, in_catalog::create{"silent", {server_id{5}}}).value();
  all.save(node_1, backup).value();
  for (auto id : sim.ids())
    sim.network().cut(id, server_id{5});
  sim.run_for(15s);
  // By then, it waits for the messages of "silent".
  sim.at(sim.now() + 4s, [&] { sim.crash(server_id{4}, crash_kind::power); });
  REQUIRE(!all.restore(server_id{4}, backup, {"c", true}));
  sim.start(server_id{4});
  sim.run_for(5s);
  CHECK(contains(all.restore(node_1, backup, {"c", true})->in_doubt,
                 "nodes (5) is cut off"));
}

TEST_CASE_FIXTURE(offices, "a restore waits until the former group has ended") {
  all.save(node_1, backup).value();
  for (auto id : sim.ids())
    sim.network().slow_down(id, server_id{5}, 500ms);
  auto former = all.ask(node_1, in_catalog::list{"c"})->front().id;
  REQUIRE(all.statuses().contains(former));
  CHECK(all.restore(node_1, backup, {"c", true})->in_doubt == "");
  CHECK_FALSE(all.statuses().contains(former));
  INFO("a minority need not answer");
  for (auto id : sim.ids())
    sim.network().cut(id, server_id{3});
  sim.run_for(15s);
  CHECK(all.restore(node_1, backup, {"a", true})->in_doubt == "");
}

TEST_CASE_FIXTURE(offices, "messages go on after a restore by a slow clock") {
  deliver({"a", "b"});
  all.save(node_1, backup).value();
  sim.move_date(node_1 + 3, 1min);
  all.restore(node_1 + 3, backup, {"a", true}).value();
  sim.run_for(10s);
  deliver({"a", "b"});
  all.restore(node_1, backup, {"a", true}).value();
  deliver({"a", "b"});
  CHECK(of("b").got["a"] == numbers{1, 2, 2});
}

TEST_CASE_FIXTURE(offices,
                  "a receiver from a copy of the cluster gets messages") {
  deliver({"a", "b"});
  all.save(node_1, backup).value();
  offices copy{false, 2};
  copy.all.restore(node_1, backup).value();
  copy.deliver({"a", "b", 2});
  copy.all.save(node_1, copy.backup).value();
  auto text = all.restore(node_1, copy.backup, {"b", true})->in_doubt;
  CAPTURE(text);
  for (auto* part : {"after number 1 ", "up to number 3 ", "no longer knows"})
    CHECK(contains(text, part));
  deliver({"a", "b"});
  CHECK(of("b").got["a"] == numbers{1, 2, 3, 2});
}

TEST_CASE_FIXTURE(offices, "a newer backup after an older one leaves a doubt") {
  deliver({"a", "b"});
  all.save(node_1, backup).value();
  deliver({"a", "b", 4});
  all.save(node_1, backup + "2").value();
  all.restore(node_1, backup, {.replace = true}).value();
  deliver({"a", "b"});
  CHECK(contains(all.restore(node_1, backup + "2", {"a", true})->in_doubt,
                 "up to number 5 "));
}

TEST_CASE_FIXTURE(offices, "a message that is too large holds up no other") {
  write large{"a", "b", 1, true, std::string(largest_command, 'x')};
  while (!ask("a", large))
    large.text.resize(large.text.size() - 8);
  deliver({"a", "b"});
  CHECK(of("a").returned["b"] == numbers{1});
  CHECK(of("b").got["a"] == numbers{2});
}

TEST_CASE_FIXTURE(offices, "the recovery of a group names what is in doubt") {
  all.ask(node_1, in_catalog::create{"d", {node_1 + 2, node_1 + 3, node_1 + 4}})
    .value();
  deliver({"d", "a"});
  crash(3);
  deliver({"d", "a"});
  crash(4);
  crash(5);
  sim.start(server_id{3});
  sim.run_for(15s);
  auto text = *all.ask(server_id{3}, in_catalog::recover_here{"d"});
  CAPTURE(text);
  CHECK(contains(text, R"("d" to "a" after number 1 )"));
  CHECK(contains(text, R"(Group "c" has not answered)"));
  deliver({"d", "a"});
  CHECK(of("a").got["d"] == numbers{1, 2, 2});
}

TEST_CASE_FIXTURE(offices,
                  "messages wait for a group that is not restored yet") {
  deliver({"a", "b"});
  all.save(node_1, backup).value();
  offices next{false, 2};
  CHECK(contains(next.all.restore(node_1, backup, {"a"})->in_doubt,
                 R"("b" is in the backup)"));
  next.send({"a", "b"});
  next.send({"a", "c"});
  next.sim.run_for(60s);
  CHECK(next.of("a").reasons.empty());
  CHECK(contains(next.findings(), "restore_unfinished"));
  CHECK(next.all.save(node_1, next.backup)->back().problem != "");
  next.all.restore(node_1, backup, {"b"}).value();
  next.all.ask(node_1, in_catalog::remove{"c"}).value();
  next.all.await_messages(60s).value();
  CHECK(next.of("b").got["a"] == numbers{1, 2});
  CHECK(next.of("a").returned["c"] == numbers{1});
  CHECK(!contains(next.findings(), "restore_unfinished"));
}

TEST_CASE_FIXTURE(offices,
                  "a backup that pauses lets messages go on, and fails") {
  deliver({"a", "b"});
  auto first = all.ask(node_1, in_catalog::list{})->front().id;
  auto last_entry = [&] { return sim.disk(node_1).find(first)->last_index(); };
  // Its hold and the confirmation of that each follow an entry with the time.
  auto confirmed = last_entry() + 4;
  std::function<void()> watch = [&] {
    if (last_entry() < confirmed)
      return sim.at(sim.now() + 100us, watch);
    sim.pause(server_id{4});
    sim.at(sim.now() + 60s, [&] { sim.resume(server_id{4}); });
  };
  watch();
  auto saved = *all.save(server_id{4}, backup);
  sim.run_for(1s);
  CHECK(!is_any_held());
  CHECK(std::ranges::any_of(saved, [](auto& x) {
    return contains(x.problem, "may have taken messages");
  }));
}

TEST_CASE_FIXTURE(
  offices, "a dead backup's holds end while the replicated time stands still") {
  for (auto jump : {24h, -24h}) {
    for (auto id : sim.ids())
      sim.move_date(id, jump);
    deliver({"a", "b"});
  }
  // The backup waits for the hold of "c".
  sim.pause(server_id{5});
  sim.at(sim.now() + 1s, [&] { sim.crash(server_id{4}, crash_kind::power); });
  CHECK(!all.save(server_id{4}, backup));
  sim.resume(server_id{5});
  REQUIRE(is_any_held());
  sim.run_for(60s);
  CHECK(!is_any_held());
}

TEST_CASE_FIXTURE(offices, "a backup names a removed group of its cut") {
  create_slow_groups();
  deliver({"last", "a"});
  SUBCASE("which cannot confirm its hold") {
    sim.run_for(1s);
  }
  SUBCASE("or was never held") {
    crash(5);
    sim.run_for(15s);
  }
  sim.network().slow_down(node_1, server_id{4}, 300ms);
  all.spawn<office_v1>(node_1 + 1,
                       [](caf::scheduled_actor* self, auto catalog) {
                         return remove_later(self, catalog, {"last"});
                       });
  auto saved = all.save(node_1, backup)->back();
  REQUIRE(all.ask(node_1, in_catalog::list{"last"})->empty());
  CHECK(saved.name == "last");
  CHECK(contains(saved.problem, "was removed"));
}

TEST_CASE_FIXTURE(offices, "a backup begins again in the middle of a group") {
  std::vector nodes{node_1 + 1, node_1 + 2, node_1 + 3};
  auto id = all.ask(node_1, in_catalog::create{"large", nodes}).value().id;
  for (auto i = 0; i < 40; ++i)
    ask("large", letter{std::to_string(i) + std::string(60'000, 'x')}).value();
  auto leader = all.statuses().at(id).front().leader;
  for (auto x : nodes)
    sim.network().limit_rate(x, node_1, 256 << 10);
  // It sends its first message, and then its snapshot gets out of reach.
  all.spawn<office_v1>(node_1 + 1,
                       [](caf::scheduled_actor* self, auto catalog) {
                         return write_later(self, catalog, {"large", "c"});
                       });
  sim.at(sim.now() + 7s, [&] { sim.crash(leader, crash_kind::process); });
  sim.at(sim.now() + 9s, [&] { sim.start(leader); });
  CHECK(all.save(node_1, backup).value().back().problem == "");
  all.restore(node_1, backup, {"large", true}).value();
  CHECK(of("large").got.size() == 40);
  CHECK(of("large").sent["c"] == 1);
}

TEST_CASE_FIXTURE(offices, "a backup notices the first messages of a cluster") {
  create_slow_groups();
  without_outbox = node_1;
  all.ask(node_1, in_catalog::remove{"a"}).value();
  all.ask(node_1, in_catalog::remove{"b"}).value();
  crash(1);
  sim.start(node_1);
  sim.run_for(10s);
  sim.network().slow_down(node_1, server_id{4}, 300ms);
  all.spawn<office_v1>(node_1 + 1,
                       [](caf::scheduled_actor* self, auto catalog) {
                         write_later(self, catalog, {"last", "c"});
                         return remove_later(self, catalog, {"last"});
                       });
  REQUIRE(all.save(node_1, backup)->back().name == "slow19");
  all.restore(node_1, backup, {"c", true}).value();
  CHECK(of("c").got["last"] == numbers{1});
}

TEST_CASE_FIXTURE(offices, "each group of a catalog works where it leads") {
  auto working = std::make_shared<std::multiset<std::string>>();
  auto work = [working](caf::event_based_actor* self,
                        const group_of<office_v1>& group,
                        const std::string& name, term_t) -> caf::behavior {
    self->attach_functor(
      [working, place = working->insert(name)] { working->erase(place); });
    post(self, group, letter{"worker"});
    return {[](int32_t) { /* nop */ }};
  };
  for (auto id : sim.ids())
    all.spawn<office_v1>(id, [work](caf::scheduled_actor* self,
                                    const auto& catalog) {
      in_catalog::while_leading<office_v1>(catalog, work);
      return in_actor::sleep_for(self, 1ms);
    });
  create("d");
  sim.run_for(10s);
  CHECK(*working == std::multiset<std::string>{"a", "b", "c", "d"});
  CHECK(!of("d").got["worker"].empty());
  all.ask(node_1, in_catalog::remove{"a"}).value();
  all.ask(node_1, in_catalog::move_group{"c", {node_1}}).value();
  sim.run_for(20s);
  CHECK(*working == std::multiset<std::string>{"b", "c", "d"});
}

TEST_CASE("machines of different types exchange messages without a catalog") {
  constexpr group_id paper{1};
  constexpr group_id desk{2};
  constexpr group_id bin{3};
  cluster_settings cfg;
  cfg.groups = {paper, desk, bin};
  cfg.make_machine_of = [=](server_id,
                            group_id id) -> std::unique_ptr<state_machine> {
    if (id == paper)
      return std::make_unique<typed_machine<press>>();
    if (id == bin)
      return std::make_unique<typed_machine<shredder>>();
    return std::make_unique<typed_machine<office_v1>>();
  };
  sim_cluster sim{cfg};
  sim.start_all();
  auto run = [&](group_id to, request_kind kind, bytes payload) {
    outcome result{{}, errc::outcome_unknown};
    sim.submit(node_1, to, kind, std::move(payload), 5s,
               [&](const outcome& x) { result = x; });
    sim.run_for(6s);
    REQUIRE(result.code == errc::none);
    return result.answer;
  };
  // Only the first receiver is an office, and the last does not run.
  for (auto to : {desk, paper, bin, group_id{4}})
    run(paper, request_kind::command,
        typed_machine<press>::encode_command(publish{to}));
  run(desk, request_kind::command,
      typed_machine<office_v1>::encode_command(write{"2", "1"}));
  std::string results;
  from_fields(run(paper, request_kind::query,
                  typed_machine<press>::encode_query(read_results{})),
              results);
  CHECK(results == "7refusedrefused");
  books kept;
  from_fields(run(desk, request_kind::query,
                  typed_machine<office_v1>::encode_query(read_books{})),
              kept);
  CHECK(kept.got["press"] == numbers{7});
  CHECK(kept.reasons == std::vector{delivery_failure::refused});
}

TEST_CASE("a message passes a link on which it outlasts a request timeout") {
  offices x;
  x.deliver({"c", "a"});
  for (uint64_t id : {1, 2, 3})
    x.sim.network().limit_rate(server_id{5}, server_id{id}, 8'000);
  auto text = std::string(60'000, 'x');
  x.all.ask_group<office_v1>(server_id{5}, "c", write{"c", "a", 2, false, text})
    .value();
  CHECK(x.all.await_messages(120s));
  CHECK(x.of("a").got["c"] == from_one_to(3));
}

} // namespace messages_test
