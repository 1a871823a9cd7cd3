// The timers of a typed state machine in simulated clusters.

#include "fixtures/sim_fixture.hpp"

#include "caf/raft/data/operation.hpp"
#include "caf/raft/testing/machine_trial.hpp"
#include "caf/raft/testing/same_everywhere.hpp"
#include "caf/raft/timers.hpp"

#include <string>
#include <vector>

using namespace caf::raft;
using namespace caf::raft::testing;
using namespace std::chrono_literals;

namespace {

struct ring {
  wall_time due{};
  /// Zero: not again.
  timespan again{};
  std::string padding{};
};

struct wind {
  timespan delay{};
  uint64_t count = 1;
  timespan again{};
  uint64_t padding = 0;
};

struct watch {
  as_client::session_id client;
};

struct tally {
  uint64_t wound = 0;
  uint64_t rung = 0;
  uint64_t early = 0;
  uint64_t pending = 0;
};

struct alarms {
  using commands = list<wind, watch, ring>;
  using queries = list<tally>;
  static constexpr bool quick = true;
  static constexpr bool snapshots = true;

  bool apply(const entry_info& entry, const wind& x) {
    ring later{entry.time + x.delay, x.again, std::string(x.padding, '.')};
    for (uint64_t i = 0; i < x.count; ++i, ++seen.wound)
      timers.at(later.due, later);
    return true;
  }

  bool apply(index_t, const watch& x) {
    timers.when_gone(x.client, ring{});
    return true;
  }

  bool apply(const entry_info& entry, const ring& x) {
    ++seen.rung;
    seen.early += entry.time < x.due ? 1 : 0;
    return x.again == 0s || apply(entry, wind{x.again, 1, x.again});
  }

  tally query(const tally&) const {
    return {seen.wound, seen.rung, seen.early, timers.size()};
  }

  tally seen;
  in_machine::timers<alarms> timers;
};

struct alarms_v2 {
  using version = in_machine::version<2, alarms>;
  using commands = list<wind, watch, ring, tally>;
  using queries = alarms::queries;
  static constexpr bool snapshots = true;

  void upgrade(const entry_info&, alarms&) {
    // nop
  }

  template <class Command>
  bool apply(index_t, const Command&) {
    return true;
  }

  tally query(const tally&) const {
    return {};
  }

  in_machine::timers<alarms_v2> timers;
};

using alarm_machine = typed_machine<alarms>;

struct alarm_fixture {
  explicit alarm_fixture(uint64_t seed = 1)
    : alarm_fixture(settings_for(seed)) {
    // nop
  }

  explicit alarm_fixture(cluster_settings cfg)
    : sim(std::move(cfg)),
      leader(start_and_elect(sim)) {
    sim.rules().timer_model = [this](group_id, auto& entry, auto command) {
      if (command[0] == std::byte{alarms::commands::place<ring>()}
          && (rings.empty() || entry.index > rings.back().index))
        rings.push_back(entry);
    };
  }

  static cluster_settings settings_for(uint64_t seed) {
    auto result = seeded(seed);
    result.use<alarms>();
    result.group.max_command_bytes = 64 << 10;
    result.max_clock_offset = {};
    return result;
  }

  template <class Command>
  index_t apply(const Command& x) {
    return send(request_kind::command, alarm_machine::encode_command(x));
  }

  index_t send(request_kind kind, bytes payload) {
    auto result = outcome_at(sim, leader, kind, std::move(payload), 5s);
    REQUIRE(result.code == errc::none);
    return result.entry.index;
  }

  bool have_rung(size_t count, timespan limit) {
    return sim.run_until([&] { return rings.size() == count; }, limit);
  }

  /// Runs for a second, and returns how many messages that took.
  uint64_t messages_in_a_second() {
    auto before = sim.messages_handled();
    sim.run_for(1s);
    return sim.messages_handled() - before;
  }

  std::vector<entry_info> rings;
  sim_cluster sim;
  server_id leader;
};

} // namespace

TEST_CASE_FIXTURE(alarm_fixture, "a timer fires on time, with two entries") {
  auto set = apply(wind{10s});
  CHECK_FALSE(have_rung(1, 9950ms));
  REQUIRE(have_rung(1, 70ms));
  sim.run_for(5s);
  CHECK(rings.size() == 1);
  CHECK(sim.view(leader).commit_index == set + 2);
}

TEST_CASE("a sleeping group does not watch the clock, but notices a new date") {
  auto cfg = alarm_fixture::settings_for(1);
  cfg.groups = {group_id{1}, group_id{2}};
  cfg.network.split_percent = 0;
  alarm_fixture x{cfg};
  auto turns = [&] {
    x.sim.run_for(10s);
    auto before = x.sim.messages_handled();
    x.sim.run_for(30s);
    return x.sim.messages_handled() - before;
  };
  auto without_timer = turns();
  x.leader = x.sim.leader();
  x.apply(wind{100s});
  // Looking twice a second would take 60 turns.
  CHECK(turns() < without_timer + 30);
  x.sim.move_date(x.leader, 70s);
  CHECK(x.have_rung(1, 150ms));
}

TEST_CASE("a new leader fires at once what the old one has not") {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    alarm_fixture x{seed};
    auto due = x.sim.now() + 1s;
    x.apply(wind{1s});
    // Before the leader proposes it, while it does, or afterwards.
    x.sim.run_for(due - x.sim.now() + 200us * seed - 1ms);
    x.sim.crash(x.leader, crash_kind::power);
    elected(x.sim);
    CHECK(x.have_rung(1, 50ms));
    x.sim.start(x.leader);
    x.sim.run_for(3s);
    CHECK(x.rings.size() == 1);
  }
}

TEST_CASE_FIXTURE(alarm_fixture, "timers are found in a snapshot alone") {
  apply(wind{5s});
  sim.run_for(1s);
  for (auto id : sim.ids())
    sim.snapshot(id, group_id{1}, 1s,
                 [](const outcome& x) { CHECK(x.code == errc::none); });
  sim.run_for(1s);
  for (auto id : sim.ids())
    sim.crash(id, crash_kind::power);
  start_and_elect(sim);
  CHECK(have_rung(1, 4s));
}

TEST_CASE_FIXTURE(alarm_fixture,
                  "timers that are due together take few rounds") {
  constexpr uint64_t count = 3000;
  auto set = apply(wind{1s, count});
  REQUIRE(have_rung(count, 1200ms));
  // Each batch begins with its time.
  CHECK(rings.back().index == set + count + 3);
}

TEST_CASE_FIXTURE(alarm_fixture, "a timer follows a wall clock that is set") {
  apply(wind{1h});
  sim.run_for(1s);
  sim.move_date(leader, 1h);
  CHECK(have_rung(1, sim.usual_settings().election_timeout));
  // Time stands still until the clock is there again.
  sim.move_date(leader, -1h);
  apply(wind{1s});
  CHECK_FALSE(have_rung(2, 5s));
  // This one is due by the replicated time.
  apply(wind{0s});
  CHECK(have_rung(2, 50ms));
}

TEST_CASE("each member warns once when the replicated time stands still") {
  size_t warnings = 0;
  auto cfg = alarm_fixture::settings_for(1);
  cfg.log = [&](log_level, std::string_view text) {
    warnings += text.find("stands still") != std::string::npos ? 1 : 0;
  };
  alarm_fixture it{cfg};
  for (auto by : {1h, -1h, 0h}) {
    it.sim.move_date(it.leader, by);
    it.apply(wind{1s});
    it.sim.run_for(1s);
    CHECK(warnings == (by == 1h ? 0 : 3));
  }
}

TEST_CASE_FIXTURE(alarm_fixture,
                  "a refused timer is tried again, without haste") {
  apply(wind{2s});
  auto idle = messages_in_a_second();
  for (auto id : sim.ids())
    sim.fill_disk(id, 0);
  sim.run_for(2s);
  CHECK(messages_in_a_second() < idle + 200);
  CHECK(rings.empty());
  for (auto id : sim.ids())
    sim.clear_disk(id);
  CHECK(have_rung(1, 3s));
}

TEST_CASE_FIXTURE(alarm_fixture, "timers that are too large hold up no other") {
  auto idle = messages_in_a_second();
  apply(wind{.count = 8, .padding = 64 << 10});
  apply(wind{100ms});
  CHECK(have_rung(1, 500ms));
  CHECK(messages_in_a_second() < idle + 200);
  CHECK(rings.size() == 1);
}

TEST_CASE_FIXTURE(alarm_fixture, "timers that never end delay no shutdown") {
  apply(wind{.count = 10, .again = 1ms});
  sim.run_for(100ms);
  sim.shut_down(leader, 10s, [] { /* nop */ });
  CHECK(sim.run_until([&] { return !sim.is_up(leader); }, 500ms));
  auto before = rings.size();
  sim.run_for(100ms);
  CHECK(rings.size() > before);
}

TEST_CASE_FIXTURE(alarm_fixture, "a client is gone when it stays silent") {
  auto operate = [&](auto what) {
    return send(request_kind::operation, encode_operation({what}));
  };
  as_client::session_id client{operate(op::open_session{1s}).value};
  apply(watch{client});
  for (auto i = 0; i < 5; ++i) {
    CHECK_FALSE(have_rung(1, 900ms));
    operate(op::renew_session{client});
  }
  CHECK(have_rung(1, 1050ms));
  apply(watch{client});
  CHECK(have_rung(2, 50ms));
}

TEST_CASE_FIXTURE(alarm_fixture,
                  "an election does not delay the end of a client") {
  auto opened = send(request_kind::operation,
                     encode_operation({op::open_session{10s}}));
  auto end = sim.now() + 10s;
  apply(watch{as_client::session_id{opened.value}});
  sim.crash(leader, crash_kind::power);
  elected(sim);
  CHECK_FALSE(have_rung(1, end - sim.now() - 100ms));
  CHECK(have_rung(1, 200ms));
}

TEST_CASE_FIXTURE(alarm_fixture,
                  "a member refuses the operations of the leader") {
  for (auto& x : {encode_operation({op::fire{1}}),
                  encode_operation({op::switch_version{2, 1}})})
    CHECK(outcome_at(sim, leader, request_kind::operation, x, 1s).code
          == errc::invalid_argument);
}

TEST_CASE("a new version takes over the timers of the old one") {
  typed_machine<alarms_v2> machine;
  machine.apply(index_t{1}, alarm_machine::encode_command(wind{}));
  CHECK(machine.table_of_timers()->size() == 1);
  machine.upgrade_state({.index = index_t{2}, .term = {}, .version = 2});
  machine.enter_version(2);
  CHECK(machine.table_of_timers() == &machine.machine().timers);
  CHECK(machine.table_of_timers()->take(in_machine::timer_key{1}, {},
                                        [](auto) { return false; }));
}

TEST_CASE("a trial takes a machine with timers") {
  for (uint64_t seed = 1; seed <= 3; ++seed) {
    CAPTURE(seed);
    auto sent = 0;
    auto next = [&] { return wind{10ms * (++sent % 100)}; };
    auto found = try_machine<alarms>(seed, next, tally{}).answer;
    CHECK(found.rung > 0);
    CHECK(found.rung + found.pending == found.wound);
    CHECK(found.early == 0);
  }
}

TEST_CASE("members are compared although a timer repeats") {
  alarm_fixture x;
  x.apply(wind{.again = 5ms});
  for (auto i = 0; i < 50; ++i)
    CHECK_NOTHROW(same_everywhere(
      x.sim, group_id{1}, alarm_machine::encode_query(tally{}), x.sim.ids()));
}
