// Members with different programs: versions of a state machine, entries that are
// skipped, and the release without operations.

#include "fixtures/sim_fixture.hpp"

#include "caf/raft/core/ledger/ledger.hpp"
#include "caf/raft/data/feed_protocol.hpp"
#include "caf/raft/data/operation.hpp"
#include "caf/raft/explain.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <vector>

using namespace caf::raft;
using namespace caf::raft::testing;
using namespace std::chrono_literals;

namespace {

constexpr group_id one{1};
constexpr server_id first{1};
constexpr server_id second{2};
constexpr server_id third{3};

struct add {
  int64_t amount = 0;
};

struct undo {};

struct total {};

struct count {};

struct sum_v1 {
  using commands = list<add>;
  using queries = list<total>;
  static constexpr bool snapshots = true;

  int64_t apply(index_t, const add& x) {
    return sum += x.amount;
  }

  int64_t query(const total&) const {
    return sum;
  }

  int64_t sum = 0;
};

/// Has another type of state and more requests, and doubles what it adds.
template <class Previous>
struct sum_v2 {
  using version = in_machine::version<2, Previous>;
  using commands = list<add, undo>;
  using queries = list<total, count>;
  static constexpr bool snapshots = true;

  void upgrade(const entry_info&, sum_v1& old) {
    amounts.push_back(old.sum);
  }

  int64_t apply(index_t, const add& x) {
    amounts.push_back(2 * x.amount);
    return query(total{});
  }

  int64_t apply(index_t, const undo&) {
    amounts.pop_back();
    return query(total{});
  }

  int64_t query(const total&) const {
    int64_t result = 0;
    for (auto x : amounts)
      result += x;
    return result;
  }

  int64_t query(const count&) const {
    return std::ssize(amounts);
  }

  std::vector<int64_t> amounts;
};

/// Keeps only the sum again, and triples what it adds.
struct sum_v3 {
  using version = in_machine::version<3, sum_v2<sum_v1>>;
  using commands = list<add, undo>;
  using queries = list<total, count>;
  static constexpr bool snapshots = true;

  void upgrade(const entry_info&, sum_v2<sum_v1>& old) {
    sum = old.query(total{});
  }

  int64_t apply(index_t, const add& x) {
    return sum += 3 * x.amount;
  }

  int64_t apply(index_t, const undo&) {
    return sum;
  }

  template <class Query>
  int64_t query(const Query&) const {
    return sum;
  }

  int64_t sum = 0;
};

using old_program = typed_machine<sum_v1>;
using new_program = typed_machine<sum_v2<sum_v1>>;
using program_without_v1 = typed_machine<sum_v2<void>>;

struct programs {
  explicit programs(uint64_t groups = 1) : sim(settings(groups)) {
    // nop
  }

  cluster_settings settings(uint64_t groups) {
    cluster_settings result;
    for (uint64_t id = 2; id <= groups; ++id)
      result.groups.emplace_back(id);
    result.group.snapshot_entries = 0;
    result.group.snapshot_keep_entries = 0;
    result.make_machine_of = [this](server_id, group_id) { return make(); };
    result.log = [this](log_level, std::string_view x) {
      lines.emplace_back(x);
    };
    return result;
  }

  /// Starts or restarts members, one after the other.
  template <class Program>
  void run(const std::vector<server_id>& members) {
    make = [] { return std::make_unique<Program>(); };
    for (auto id : members) {
      if (sim.is_up(id))
        sim.crash(id, crash_kind::process);
      sim.start(id);
      sim.run_for(5s);
    }
  }

  /// @returns The answer as a number, or the name of the error.
  std::string ask(server_id at, request_kind kind, bytes payload) {
    auto result = outcome_at(sim, at, kind, std::move(payload), 10s);
    int64_t answer = 0;
    from_fields(result.answer, answer);
    return result.code == errc::none ? std::to_string(answer)
                                     : std::string{to_string(result.code)};
  }

  template <class Command>
  std::string write(server_id at, const Command& x) {
    return ask(at, request_kind::command, new_program::encode_command(x));
  }

  template <class Query = total>
  std::string read(server_id at, request_kind kind = request_kind::query) {
    return ask(at, kind, new_program::encode_query(Query{}));
  }

  /// Submits an operation that changes nothing but the format of the log.
  errc operate(server_id at) {
    return outcome_at(sim, at, request_kind::operation,
                      encode_operation({op::close_session{}}), 10s)
      .code;
  }

  void lead(server_id id) {
    if (elected(sim) != id)
      sim.transfer(id, one, id, 5s, [](const outcome&) {});
    REQUIRE(sim.run_until([&] { return sim.leader() == id; }, 10s));
    sim.run_for(2s);
  }

  void take_snapshots(const std::vector<server_id>& members) {
    for (auto id : members)
      sim.snapshot(id, one, 5s, [](const outcome&) {});
    sim.run_for(5s);
  }

  machine_version_status version_at(server_id id) {
    return status_at(sim, id).machine_version;
  }

  /// @returns The members that the finding is about; nothing if there is none.
  std::optional<std::vector<server_id>> finding_at(server_id id,
                                                   std::string_view code) {
    for (auto& x : explain(status_at(sim, id)))
      if (x.code == code)
        return x.members;
    return std::nullopt;
  }

  auto lines_with(std::string_view part) const {
    return std::ranges::count_if(lines, [&](auto& x) {
      return x.find(part) != std::string::npos;
    });
  }

  /// Restarts members with the old program, and entries to skip.
  void skip(const std::string& entries, const std::vector<server_id>& members) {
    auto cfg = sim.usual_settings();
    cfg.skip_entries = entries;
    for (auto id : members)
      sim.set_settings(id, cfg);
    run<old_program>(members);
  }

  const std::vector<server_id> all{first, second, third};
  const std::vector<server_id> only_third{third};
  std::function<std::unique_ptr<state_machine>()> make;
  std::vector<std::string> lines;
  sim_cluster sim;
};

} // namespace

// -- versions -----------------------------------------------------------------

TEST_CASE_FIXTURE(programs,
                  "a group switches when its last member is updated") {
  SUBCASE("with types") {
  }
  SUBCASE("without types") {
    auto cfg = sim.usual_settings();
    cfg.check_types = false;
    for (auto id : all)
      sim.set_settings(id, cfg);
  }
  run<old_program>(all);
  CHECK(write(first, add{5}) == "5");
  run<new_program>({first, second});
  for (auto leader : {first, second, third}) {
    lead(leader);
    CHECK(write(first, undo{}) == "update_pending");
    CHECK(version_at(leader).held_up_by == only_third);
    CHECK(finding_at(leader, "version_held_up") == only_third);
  }
  CHECK(read<count>(first) == "update_pending");
  CHECK(write(first, add{1}) == "6");
  run<new_program>({third});
  CHECK(write(first, add{10}) == "26");
  CHECK(read<count>(second) == "2");
  CHECK(write(third, undo{}) == "6");
  for (auto id : all) {
    CHECK(version_at(id).running == 2);
    CHECK(version_at(id).since == version_at(first).since);
    CHECK(explain(status_at(sim, id)).empty());
  }
  take_snapshots({second});
  run<new_program>({first});
  run<program_without_v1>({second});
  CHECK(read(first) == "6");
  CHECK(read(second) == "6");
}

TEST_CASE_FIXTURE(programs, "a group passes through three versions in turn") {
  run<old_program>(all);
  CHECK(write(first, add{5}) == "5");
  take_snapshots({second});
  run<typed_machine<sum_v3>>({first, second});
  run<new_program>({third});
  CHECK(write(first, add{10}) == "25");
  run<typed_machine<sum_v3>>({third});
  CHECK(write(first, add{100}) == "325");
  // One replays the whole log, the other loads a snapshot of version 1 first.
  run<typed_machine<sum_v3>>({first, second});
  for (auto id : all) {
    CHECK(read(id) == "325");
    CHECK(version_at(id).running == 3);
  }
}

TEST_CASE_FIXTURE(programs, "a member that has gone holds up the switch, "
                            "whatever it has announced") {
  run<old_program>(all);
  run<new_program>({third, first});
  lead(first);
  sim.crash(third, crash_kind::process);
  run<new_program>({second});
  CHECK(version_at(first).running == 1);
  CHECK(version_at(first).held_up_by == only_third);
}

TEST_CASE_FIXTURE(programs, "until the switch, an old program can load the "
                            "snapshots of a new one") {
  run<new_program>({first, second});
  CHECK(write(first, add{5}) == "5");
  take_snapshots({first, second});
  run<old_program>({third});
  CHECK(read(third) == "5");
  CHECK(sim.disk(third).snapshots().newest(one)->ledger_size == 0);
}

TEST_CASE_FIXTURE(programs, "a member that cannot follow says so, and waits") {
  run<old_program>(all);
  CHECK(write(first, add{5}) == "5");
  run<new_program>(all);
  CHECK(write(first, add{1}) == "7");
  SUBCASE("at the switch") {
    run<old_program>({third});
  }
  SUBCASE("at its own snapshot") {
    take_snapshots({third});
    run<old_program>({third});
  }
  SUBCASE("at the snapshot of the leader") {
    sim.crash(third, crash_kind::process);
    sim.run_for(5s);
    CHECK(write(first, add{0}) == "7");
    take_snapshots({first, second});
    run<old_program>({third});
  }
  SUBCASE("at a command of a version that it has dropped") {
    run<program_without_v1>({third});
  }
  SUBCASE("at a command of a version that all have dropped") {
    take_snapshots({first, second});
    run<program_without_v1>(all);
  }
  CHECK(lines_with("cannot follow the group") > 0);
  CHECK(lines_with("cannot follow the group") <= 2);
  CHECK(finding_at(third, "cannot_follow"));
  CHECK(status_at(sim, third).waiting_for.find("needs version")
        != std::string::npos);
  CHECK(read(third) == "update_pending");
  CHECK(read(third, request_kind::local_query) == "update_pending");
  CHECK(write(third, add{1}) == "update_pending");
  // It hands back a leadership, but counts for the majority.
  auto term = sim.view(third).term;
  sim.transfer(first, one, third, 5s, [](const outcome&) {});
  sim.run_for(5s);
  CHECK(sim.view(third).term > term);
  CHECK(sim.leader() != third);
  sim.crash(second, crash_kind::process);
  sim.run_for(10s);
  CHECK(write(first, add{1}) == "9");
  run<new_program>({third});
  CHECK(read(third) == "9");
}

TEST_CASE_FIXTURE(programs, "a leader that cannot follow prefers a successor "
                            "that has the missing version") {
  run<old_program>(all);
  CHECK(write(first, add{5}) == "5");
  run<new_program>(all);
  run<program_without_v1>({second, third});
  for (auto i = 0; i < 8; ++i) {
    lead(first);
    auto term = sim.view(first).term;
    sim.transfer(first, one, third, 5s, [](const outcome&) {});
    sim.run_for(5s);
    CHECK(sim.leader() == first);
    CHECK(sim.view(first).term == term + 2);
  }
}

TEST_CASE_FIXTURE(programs, "a new member that cannot follow gets no vote") {
  run<new_program>(all);
  CHECK(write(first, add{1}) == "2");
  lead(first);
  server_id fourth{4};
  sim.add_member(fourth);
  run<old_program>({fourth});
  CHECK(change_at(sim, first,
                  {.kind = change_kind::add,
                   .members = {{fourth, sim_cluster::address(fourth)}}})
        == errc::none);
  auto voters = [&] { return status_at(sim, first).members.value->voters; };
  CHECK(voters() == all);
  CHECK(finding_at(first, "member_outdated") == std::vector{fourth});
  lead(second);
  CHECK(voters() == all);
  // A new leader replays the switch.
  make = [] { return std::make_unique<new_program>(); };
  for (int i = 0; i < 10; ++i) {
    for (auto id : all) {
      sim.crash(id, crash_kind::process);
      sim.start(id);
    }
    sim.run_for(10s);
  }
  CHECK(voters() == all);
  run<new_program>({fourth});
  CHECK(voters().size() == 4);
}

TEST_CASE("balance gives no leadership to a member that cannot follow") {
  programs x{4};
  auto cfg = x.sim.usual_settings();
  cfg.transfer_hold = 1s;
  for (auto id : x.all)
    x.sim.set_settings(id, cfg);
  x.run<old_program>(x.all);
  x.run<new_program>(x.all);
  x.run<old_program>({third});
  x.sim.run_for(10s);
  REQUIRE(x.finding_at(third, "cannot_follow"));
  auto elections = x.lines_with("leads term");
  x.sim.run_for(10s);
  CHECK(x.lines_with("leads term") == elections);
}

TEST_CASE_FIXTURE(programs, "the first command of a new group waits for its "
                            "version") {
  SUBCASE("without version 1") {
    make = [] { return std::make_unique<program_without_v1>(); };
    sim.start(first);
    sim.start(second);
    CHECK(write(first, add{5}) == "10");
    CHECK(write(first, undo{}) == "0");
    // A program with version 1 upgrades nothing either.
    run<new_program>({third});
    CHECK(read<count>(third) == "0");
  }
  SUBCASE("with version 1") {
    make = [] { return std::make_unique<new_program>(); };
    sim.start_all();
    CHECK(write(first, undo{}) == "0");
  }
}

TEST_CASE("a backup names the version of its snapshot, also during a switch") {
  // Asks at each step, until the snapshot has included the switch several times.
  for (auto delay = 0, checked = 0; checked < 10; ++delay) {
    REQUIRE(delay < 500);
    programs x;
    auto& sim = x.sim;
    x.run<old_program>(x.all);
    x.run<new_program>({first, second});
    x.lead(first);
    x.write(first, add{5});
    auto last = [&] { return sim.disk(first).find(one)->last_index(); };
    auto of_switch = last() + 1;
    sim.crash(third, crash_kind::process);
    sim.start(third);
    REQUIRE(sim.run_until([&] { return last() >= of_switch; }, 10s));
    for (auto i = 0; i < delay; ++i)
      sim.step(sim.now() + 1s);
    feed_request backup{.from = {}, .snapshot = snapshot_request{of_switch}};
    auto answer = outcome_at(sim, first, request_kind::feed, to_fields(backup),
                             10s);
    snapshot_part part;
    if (!from_fields(answer.answer, part) || !part.of)
      continue;
    auto ledger = bytes_view{part.chunk}.first(part.of->ledger_size);
    REQUIRE(core::load_ledger(ledger).value().version == 2);
    CHECK(part.of->version == 2);
    ++checked;
  }
}

TEST_CASE_FIXTURE(programs, "a member says so if a new group cannot begin") {
  run<old_program>(all);
  run<program_without_v1>({first, second});
  for (auto leader : {first, third}) {
    lead(leader);
    for (auto id : {first, second}) {
      CHECK(finding_at(id, "cannot_follow"));
      feed_request backup{.from = {}, .snapshot = snapshot_request{}};
      CHECK(ask(id, request_kind::feed, to_fields(backup)) == "rejected");
    }
    CHECK(status_at(sim, third).waiting_for == "");
  }
  run<program_without_v1>({third});
  CHECK(write(first, add{5}) == "10");
  CHECK(!finding_at(first, "cannot_follow"));
}

TEST_CASE_FIXTURE(programs, "a member says so if its leader would begin with "
                            "a version that it lacks") {
  run<old_program>(all);
  sim.crash(second, crash_kind::process);
  run<new_program>({first});
  lead(first);
  run<program_without_v1>({third});
  lead(first);
  CHECK(finding_at(third, "cannot_follow"));
  CHECK(!finding_at(first, "cannot_follow"));
}

TEST_CASE_FIXTURE(programs,
                  "a group with commands is not taken for a new one") {
  run<old_program>(all);
  CHECK(write(first, add{5}) == "5");
  for (auto id : all)
    sim.crash(id, crash_kind::process);
  run<program_without_v1>(all);
  CHECK(read(first) == "update_pending");
  run<new_program>(all);
  CHECK(read(first) == "5");
}

// -- entries that are skipped -------------------------------------------------

TEST_CASE_FIXTURE(programs, "an entry is skipped by all members, or the one "
                            "that differs takes no part") {
  run<old_program>(all);
  auto bad = outcome_at(sim, first, request_kind::command,
                        old_program::encode_command(add{100}), 5s);
  REQUIRE(read(third) == "100");
  take_snapshots({third});
  auto id = to_string(bad.entry);
  skip(id, {first});
  CHECK(lines_with("skips other entries") > 0);
  CHECK(read(first) == "no_leader");
  skip(id, {second, third});
  CHECK(write(first, add{1}) == "1");
  CHECK(read(second) == "1");
  CHECK(read(third) == "update_pending");
  CHECK(version_at(third).problem.find("contains entry " + id)
        != std::string::npos);
  // A snapshot without the command is accepted, and outlasts the setting.
  take_snapshots({first, second});
  skip(id, {first});
  CHECK(read(first) == "1");
  skip("", {first, second});
  CHECK(read(first) == "1");
}

TEST_CASE_FIXTURE(programs,
                  "a skipped command is not applied when it is repeated") {
  run<old_program>(all);
  auto opened = outcome_at(sim, first, request_kind::operation,
                           encode_operation({op::open_session{1h}}), 5s);
  auto command = encode_operation(
    {op::once{as_client::session_id{opened.entry.index.value}, 1},
     old_program::encode_command(add{100})});
  auto bad = outcome_at(sim, first, request_kind::operation, command, 5s);
  REQUIRE(read(first) == "100");
  skip(to_string(bad.entry), all);
  CHECK(ask(first, request_kind::operation, command) == "rejected");
  CHECK(read(second) == "0");
}

TEST_CASE_FIXTURE(programs, "an old program takes no message for a new one") {
  op::deliver what{group_life{1}, {index_t{1}, 1}, {}};
  what.version = 2;
  auto message = encode_operation({what, new_program::encode_command(add{1})});
  run<old_program>({first, second, third});
  CHECK(ask(first, request_kind::operation, message) == "update_pending");
  run<new_program>({first, second, third});
  ask(first, request_kind::operation, message);
  CHECK(read(first) == "2");
}
