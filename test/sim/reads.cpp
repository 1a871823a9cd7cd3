// Reads that rely on clocks: with their premises, and with each of them broken.

#include "fixtures/server_fixture.hpp"
#include "fixtures/sim_fixture.hpp"

#include <fmt/format.h>

#include <string>

using namespace caf::raft;
using namespace caf::raft::testing;
using namespace std::chrono_literals;

namespace {

/// A leader that is cut off does not step down, so only its lease stops it.
settings with_leases() {
  settings result;
  result.lease_duration = result.election_timeout;
  result.check_quorum = false;
  return result;
}

/// Three members, in whose state `k` is `old`.
struct leased_cluster {
  sim_cluster sim;
  server_id leader;
  server_id second;
  server_id third;

  leased_cluster()
    : sim([] {
        auto cfg = seeded(1);
        cfg.group = with_leases();
        return cfg;
      }()) {
    leader = start_and_elect(sim);
    second = server_id{leader.value % 3 + 1};
    third = server_id{second.value % 3 + 1};
    put(leader, "old");
    sim.run_for(2s);
  }

  index_t put(server_id at, const std::string& value) {
    auto result = outcome_at(sim, at, request_kind::command,
                             to_bytes("put k " + value), 5s);
    REQUIRE(result.code == errc::none);
    return result.entry.index;
  }

  /// Sets `answer` to the value and the kind of the read, or to its error.
  void begin_read(server_id at, const read_as::mode& mode,
                  timespan limit = 50ms) {
    answer.clear();
    auto note = [this](const outcome& x) {
      testing::operation seen;
      take_answer(seen, x.code, x.answer);
      answer = x.code == errc::none
                 ? fmt::format("{} as {}", seen.value, to_string(x.stamp.kind))
                 : std::string{to_string(x.code)};
    };
    sim.submit(at, group_id{1}, request_kind::query, to_bytes("get k"), limit,
               note, mode);
  }

  std::string await_answer() {
    REQUIRE(sim.run_until([this] { return !answer.empty(); }, 20s));
    return answer;
  }

  std::string read(server_id at, const read_as::mode& mode) {
    begin_read(at, mode);
    return await_answer();
  }

  void separate(server_id x, server_id y) {
    sim.network().cut(x, y);
    sim.network().cut(y, x);
  }

  void isolate_leader() {
    separate(leader, second);
    separate(leader, third);
  }

  /// Lets the clocks of these members race, for less time than a lease lasts.
  /// @returns Whether there is a new leader.
  bool hurry(std::initializer_list<server_id> ids) {
    for (int i = 0; i < 25 && sim.leader() == leader; ++i)
      for (auto id : ids) {
        sim.jump_clock(id, 400ms);
        sim.run_for(10ms);
      }
    return sim.leader() != leader;
  }

  /// Lets the third member restart and forget that it has heard the leader. The
  /// second one has not heard it for long, and campaigns again and again.
  bool is_deposed_after_restart() {
    separate(leader, second);
    sim.run_for(2s);
    separate(leader, third);
    sim.crash(third, crash_kind::process);
    sim.start(third);
    return hurry({second});
  }

  std::string answer;
};

} // namespace

TEST_CASE(
  "a leader answers alone until its lease ends, and nobody else leads") {
  leased_cluster it;
  CHECK(it.read(it.second, read_as::lease{}) == "old as lease");
  CHECK(it.read(it.leader, read_as::linearizable{}) == "old as linearizable");
  it.isolate_leader();
  it.sim.run_for(750ms);
  CHECK(it.read(it.leader, read_as::lease{}) == "old as lease");
  CHECK(it.read(it.leader, read_as::linearizable{}) == "no_leader");
  it.sim.run_for(100ms);
  CHECK(it.sim.leader() == it.leader);
  CHECK(it.read(it.leader, read_as::lease{}) == "no_leader");
}

TEST_CASE("a lease read sees a write that only the followers have applied") {
  leased_cluster it;
  it.sim.stall_disk(it.leader);
  it.put(it.second, "new");
  it.begin_read(it.leader, read_as::lease{}, 1s);
  it.sim.run_for(10ms);
  it.sim.release_disk(it.leader);
  CHECK(it.await_answer() == "new as lease");
}

TEST_CASE("members that pledge nothing grant no lease") {
  leased_cluster it;
  for (auto id : {it.second, it.third}) {
    it.sim.crash(id, crash_kind::process);
    it.sim.set_settings(id, settings{});
    it.sim.start(id);
    it.sim.run_for(2s);
  }
  CHECK(it.read(it.leader, read_as::lease{}) == "old as linearizable");
  CHECK(it.read(it.second, read_as::lease{}) == "old as linearizable");
}

TEST_CASE("a lease read is stale if clocks drift beyond the bound") {
  leased_cluster it;
  it.isolate_leader();
  REQUIRE(it.hurry({it.second, it.third}));
  it.put(it.sim.leader(), "new");
  CHECK(it.read(it.leader, read_as::lease{}) == "old as lease");
  CHECK(it.read(it.leader, read_as::linearizable{}) == "no_leader");
}

TEST_CASE("a member that has just restarted keeps its pledge") {
  leased_cluster it;
  auto changed = with_leases();
  SUBCASE("with the same lease") {
  }
  SUBCASE("with a shorter lease") {
    changed.lease_duration = 1ms;
  }
  it.sim.set_settings(it.third, changed);
  CHECK_FALSE(it.is_deposed_after_restart());
  CHECK(it.read(it.leader, read_as::lease{}) == "old as lease");
}

TEST_CASE("a lease read is stale if a member restarts at once without leases") {
  leased_cluster it;
  it.sim.set_settings(it.third, settings{});
  REQUIRE(it.is_deposed_after_restart());
  it.put(it.second, "new");
  CHECK(it.read(it.leader, read_as::lease{}) == "old as lease");
}

TEST_CASE("a leader gives up its lease before its successor campaigns") {
  leased_cluster it;
  it.sim.network().cut(it.second, it.leader);
  it.sim.network().cut(it.third, it.leader);
  it.sim.transfer(it.leader, group_id{1}, it.second, 1s, [](const outcome&) {});
  REQUIRE(
    it.sim.run_until([&] { return it.sim.leader() == it.second; }, 100ms));
  it.put(it.second, "new");
  CHECK(it.read(it.leader, read_as::lease{}) == "no_leader");
}

TEST_CASE("a leader that is suspended during a read looks at its clock again") {
  leased_cluster it;
  it.sim.settle();
  it.begin_read(it.leader, read_as::lease{}, 15s);
  // The server gives the query to the state machine.
  it.sim.step(it.sim.now());
  it.sim.pause(it.leader);
  REQUIRE(it.sim.run_until([&] { return it.sim.leader() != it.leader; }, 10s));
  it.put(it.sim.leader(), "new");
  it.isolate_leader();
  it.sim.resume(it.leader);
  it.sim.run_for(100ms);
  it.sim.network().mend_all();
  CHECK(it.await_answer() == "new as linearizable");
}

TEST_CASE("a member that is cut off answers only what it can prove") {
  leased_cluster it;
  CHECK(it.read(it.second, read_as::at_most{1s}) == "old as linearizable");
  it.separate(it.leader, it.second);
  auto index = it.put(it.leader, "new");
  it.sim.run_for(100ms);
  CHECK(it.read(it.second, read_as::at_most{1s}) == "old as at_most");
  CHECK(it.read(it.second, read_as::at_most{100ms}) == "no_leader");
  CHECK(it.read(it.second, read_as::at_least{index - 1}) == "old as at_least");
  it.begin_read(it.second, read_as::at_least{index}, 5s);
  it.sim.run_for(100ms);
  it.sim.network().mend_all();
  CHECK(it.await_answer() == "new as at_least");
}

TEST_CASE("a read that fails says why") {
  leased_cluster it;
  auto text_of = [&](const read_as::mode& mode) {
    std::string result;
    it.sim.submit(
      it.second, group_id{1}, request_kind::query, to_bytes("get k"), 1s,
      [&](const outcome& x) { result = x.text; }, mode);
    it.sim.run_for(2s);
    return result;
  };
  CHECK(text_of(read_as::at_least{1000}).find("after the last committed")
        != std::string::npos);
  it.separate(it.leader, it.second);
  CHECK(text_of(read_as::linearizable{}).ends_with("could confirm the read"));
}

TEST_CASE("a pledge outlasts the term in which it was given") {
  using net::member_of;
  net::server_fixture it{with_leases()};
  it.begin();
  it.run_for(900ms);
  it.follow(2, 1);
  it.arrive(read_index{member_of(3), term_t{5}, request_id{1}});
  auto is_granted = [&] {
    it.arrive(
      request_vote{.from = member_of(3), .term = term_t{6}, .pre_vote = true});
    auto answers = it.sent<vote_result>(3);
    REQUIRE(answers.size() == 1);
    return answers[0].granted;
  };
  it.run_for(999ms);
  CHECK_FALSE(is_granted());
  it.run_for(1ms);
  CHECK(is_granted());
}
