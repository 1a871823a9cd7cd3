// State machines that do not fit the log: by their types, or by the state on
// their own disks.

#include "caf/raft/explain.hpp"
#include "caf/raft/testing/sim_cluster.hpp"

#include <doctest/doctest.h>

#include <map>
#include <string>
#include <vector>

using namespace caf::raft;
using namespace caf::raft::testing;
using namespace std::chrono_literals;

namespace {

constexpr group_id one{1};
constexpr server_id third{3};

template <class Amount>
struct add {
  Amount amount{};
};

struct total {};

struct item {
  int64_t amount = 0;
};

struct item_with_factor {
  int64_t amount = 0;
  int64_t factor = 1;
};

template <class Amount, class Item = item>
struct ledger {
  using commands = list<add<Amount>>;
  using queries = list<total>;
  static constexpr bool snapshots = true;

  bool apply(index_t, const add<Amount>& x) {
    items.push_back({static_cast<int64_t>(x.amount)});
    return true;
  }

  int64_t query(const total&) const {
    int64_t result = 0;
    for (auto& x : items)
      result += x.amount;
    return result;
  }

  std::vector<Item> items;
};

using usual = typed_machine<ledger<int64_t>>;

struct stored_sum {
  int64_t sum = 0;
  index_t applied;
};

struct ledger_on_disk {
  using commands = list<add<int64_t>>;
  using queries = list<total>;

  bool apply(index_t index, const add<int64_t>& x) {
    *disk = {disk->sum + x.amount, index};
    return true;
  }

  int64_t query(const total&) const {
    return disk->sum;
  }

  /// Without `const` on purpose.
  index_t applied_index() {
    return disk->applied;
  }

  bytes save() const {
    return to_fields(*disk);
  }

  void load(bytes_view from) {
    from_fields(from, *disk);
  }

  stored_sum* disk = nullptr;
};

struct ledgers {
  ledgers() : sim(settings()) {
    // nop
  }

  cluster_settings settings() {
    cluster_settings result;
    result.group.snapshot_entries = 0;
    result.group.snapshot_keep_entries = 0;
    result.make_machine_of = [this](server_id id, group_id) {
      return make(id);
    };
    result.events = [this](const run_event& x) {
      if (auto* failed = std::get_if<member_failed>(&x.what))
        failures.push_back(failed->why);
    };
    return result;
  }

  void use_disks() {
    make = [this](server_id id) {
      return std::make_unique<typed_machine<ledger_on_disk>>(
        [&] { return ledger_on_disk{&disks[id]}; });
    };
  }

  outcome ask(server_id at, request_kind kind, const bytes& payload) {
    outcome result;
    sim.submit(at, one, kind, payload, 20s,
               [&](const outcome& x) { result = x; });
    await_answers();
    return result;
  }

  void await_answers() {
    REQUIRE(sim.run_until([&] { return sim.open_requests() == 0; }, 30s));
  }

  void add_ones(int count) {
    for (auto i = 0; i < count; ++i)
      REQUIRE(ask(server_id{1}, request_kind::command,
                  usual::encode_command(add<int64_t>{1}))
                .code
              == errc::none);
  }

  /// @returns -1 without an answer.
  int64_t total_at(server_id id) {
    int64_t result = -1;
    from_fields(
      ask(id, request_kind::query, usual::encode_query(total{})).answer,
      result);
    return result;
  }

  void take_snapshots() {
    for (auto id : {server_id{1}, server_id{2}})
      sim.snapshot(id, one, 20s, [](const outcome&) {});
    await_answers();
  }

  /// What `explain` says at a member.
  std::string explanation_at(server_id id) {
    std::string result;
    sim.ask_status(
      id, one,
      [&](const status& x) {
        for (auto& line : explain(x))
          result += line.text;
      },
      true);
    await_answers();
    return result;
  }

  std::function<std::unique_ptr<state_machine>(server_id)> make
    = [](server_id) { return std::make_unique<usual>(); };
  std::map<server_id, stored_sum> disks;
  std::vector<std::string> failures;
  sim_cluster sim;
};

} // namespace

TEST_CASE_FIXTURE(ledgers, "a member with other types takes no part, and all "
                           "members say why") {
  sim.start(server_id{1});
  sim.start(server_id{2});
  add_ones(3);
  auto make_usual = std::exchange(make, [](server_id) {
    return std::make_unique<typed_machine<ledger<double>>>();
  });
  sim.start(third);
  CHECK(total_at(third) == -1);
  add_ones(1);
  CHECK(sim.view(third).commit_index == index_t{});
  CHECK(explanation_at(third).find("(`amount`) of command 1 (`add`) is "
                                   "`integer` there, but `double`")
        != std::string::npos);
  CHECK(explanation_at(sim.leader()).find("member 3 has other types")
        != std::string::npos);
  sim.crash(third, crash_kind::process);
  make = make_usual;
  SUBCASE("it returns with the right types") {
  }
  SUBCASE("it returns without a description") {
    auto cfg = sim.usual_settings();
    cfg.check_types = false;
    sim.set_settings(third, cfg);
  }
  sim.start(third);
  CHECK(total_at(third) == 4);
}

TEST_CASE_FIXTURE(ledgers, "a snapshot marks where nested types end although a "
                           "member was never seen") {
  sim.start(server_id{1});
  sim.start(server_id{2});
  add_ones(6);
  take_snapshots();
  make = [](server_id) {
    return std::make_unique<typed_machine<ledger<int64_t, item_with_factor>>>();
  };
  sim.run_for(5s);
  sim.start(third);
  CHECK(total_at(third) == 6);
  CHECK(sim.disk(third).snapshots().newest(one) != nullptr);
  sim.crash(server_id{1}, crash_kind::process);
  sim.start(server_id{1});
  CHECK(total_at(server_id{1}) == 6);
}

TEST_CASE_FIXTURE(ledgers, "a machine with a disk gets each command once") {
  use_disks();
  sim.start_all();
  add_ones(5);
  CHECK(total_at(third) == 5);
  sim.crash(third, crash_kind::power);
  sim.start(third);
  CHECK(total_at(third) == 5);
}

TEST_CASE_FIXTURE(ledgers, "a machine whose member has lost its directory "
                           "starts only from a snapshot") {
  use_disks();
  sim.start(server_id{1});
  sim.start(server_id{2});
  add_ones(5);
  auto has_snapshot = false;
  SUBCASE("the leader has its whole log") {
  }
  SUBCASE("the leader has a snapshot that is older than the machine") {
    has_snapshot = true;
    take_snapshots();
  }
  sim.start(third);
  add_ones(5);
  REQUIRE(total_at(third) == 10);
  sim.crash(third, crash_kind::power);
  sim.wipe(third);
  sim.start(third);
  sim.run_for(20s);
  if (has_snapshot) {
    CHECK(total_at(third) == 10);
  } else {
    CHECK(failures.size() == 1);
    // Otherwise the next start could find a log that is long enough.
    auto* log = sim.disk(third).find(one);
    CHECK((log == nullptr || !log->last_index()));
  }
}

TEST_CASE_FIXTURE(ledgers,
                  "a machine that is ahead of the log does not start") {
  use_disks();
  SUBCASE("of a new cluster") {
  }
  SUBCASE("of a directory with entries") {
    sim.start_all();
    add_ones(2);
    sim.crash(third, crash_kind::process);
  }
  disks[third] = {25, index_t{26}};
  sim.start(third);
  sim.run_for(1s);
  REQUIRE(failures.size() == 1);
  CHECK(failures[0].find("has applied entry 26") != std::string::npos);
}
