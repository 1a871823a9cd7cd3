#include "caf/raft/core/batch_timing.hpp"

#include "core/leader_fixture.hpp"

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;

namespace {

/// A leader whose followers 2 and 3 have answered a round at `t0`, this long
/// after it began.
leader at_distance(timespan took) {
  auto x = lead(2, log_of({1}));
  commit_first(x, 2);
  ask_all(x, t0 - took);
  answer_round(x, 2);
  answer_round(x, 3);
  return x;
}

/// The same with one command that is ready, after a commit of 16.
leader with_one_of_sixteen(timespan distance) {
  auto x = at_distance(distance);
  x.batch_delay.committed(16);
  propose_many(x, 1);
  return x;
}

void add_read(leader& x) {
  x.reads.add({server_id{1}, request_id{1}});
}

} // namespace

TEST_CASE("people see how long a follower takes for heartbeats and entries") {
  auto x = at_distance(3ms);
  auto& timing = record_of(x, 2).timing;
  CHECK(timing.rtt.shortest() == 3ms);
  CHECK(!timing.usual);
  timing.acknowledged(8ms);
  timing.acknowledged(16ms);
  CHECK(timing.usual == 9ms);
}

// -- entries for one follower -------------------------------------------------

TEST_CASE("entries follow an unanswered message if there are enough of them or "
          "it is old, §10.2.2") {
  struct row {
    std::string name;
    batch_size ready;
    /// How long ago the newest message in flight was sent.
    timespan age;
    /// How long the follower takes for entries and for heartbeats.
    timespan usual;
    timespan round_trip;
    bool expected;
  };
  constexpr size_t enough_bytes = 16 << 10;
  row rows[]{
    {"few entries", {1, 10}, 0us, 500us, 100us, false},
    {"not quite enough", {31, enough_bytes - 1}, 0us, 500us, 100us, false},
    {"enough entries", {32, 10}, 0us, 500us, 100us, true},
    {"enough bytes", {1, enough_bytes}, 0us, 500us, 100us, true},
    {"twice the usual time", {1, 10}, 1ms, 500us, 100us, false},
    {"more than that", {1, 10}, 1001us, 500us, 100us, true},
    {"far away, before the pause", {1, 10}, 999us, 50ms, 50ms, false},
    {"far away, after the pause", {1, 10}, 1ms, 50ms, 50ms, true},
    {"a slow disk nearby", {1, 10}, 1ms, 50ms, 100us, false},
  };
  settings cfg;
  for (auto& x : rows) {
    CAPTURE(x.name);
    follower_timing timing;
    timing.acknowledged(x.usual);
    timing.rtt.answered(x.round_trip, t0);
    CHECK(timing.may_append(x.ready, t0, t0 + x.age, cfg) == x.expected);
    // Nothing is in flight.
    CHECK(timing.may_append(x.ready, std::nullopt, t0, cfg));
    // This follower has not answered yet.
    CHECK(follower_timing{}.may_append(x.ready, t0, t0 + 1h, cfg)
          == (x.ready.count >= 32 || x.ready.bytes >= enough_bytes));
  }
}

TEST_CASE("only for a distant follower it is known when entries may follow") {
  rtt_estimator x;
  CHECK(!x.pause_ends(t0));
  x.answered(50ms, t0);
  CHECK(x.pause_ends(t0) == t0 + 1ms);
  CHECK(!x.pause_ends(std::nullopt));
  x.answered(100us, t0);
  CHECK(!x.pause_ends(t0));
}

TEST_CASE("the usual time of a follower is smoothed") {
  follower_timing x;
  x.acknowledged(100us);
  x.acknowledged(900us);
  // (7 * 100 + 900) / 8 = 200
  CHECK(!x.may_append({1, 10}, t0, t0 + 400us, {}));
  CHECK(x.may_append({1, 10}, t0, t0 + 401us, {}));
}

TEST_CASE("a late answer to one of the last 256 rounds still counts") {
  auto x = lead(2, log_of({1}));
  while (x.round < round_t{256})
    ask_all(x, t0);
  on_heartbeat_result(x, beat_of(x, member_sender(2), round_t{1}), t0 + 50ms);
  CHECK(record_of(x, 2).timing.rtt.shortest() == 50ms);
  ask_all(x, t0 + 50ms);
  on_heartbeat_result(x, beat_of(x, member_sender(3), round_t{1}), t0 + 100ms);
  CHECK(!record_of(x, 3).timing.rtt.shortest());
}

// -- commands -----------------------------------------------------------------

TEST_CASE("commands wait three times as long as the fastest follower takes") {
  auto x = with_one_of_sixteen(100us);
  record_of(x, 2).timing.acknowledged(900us);
  CHECK(!x.batch_delay.ends_at());
  CHECK(must_delay(x, t0));
  CHECK(x.batch_delay.ends_at() == t0 + 2700us);
  take_write(x);
  CHECK(!x.batch_delay.ends_at());
  record_of(x, 3).timing.acknowledged(500us);
  propose_many(x, 1);
  CHECK(must_delay(x, t0));
  CHECK(x.batch_delay.ends_at() == t0 + 1500us);
}

TEST_CASE("times in the log do not count as commands that are worth a wait") {
  auto x = at_distance(100us);
  record_of(x, 2).timing.acknowledged(900us);
  auto propose_with_time = [&](size_t commands) {
    append_time(x, wall_time{});
    propose_many(x, commands);
  };
  // Sixteen clients, in two groups at first.
  for (int i = 0; i < 2; ++i) {
    propose_with_time(8);
    store_all(x);
  }
  for (int round = 0; round < 8; ++round) {
    acknowledge_at(x, 2, x.state.log.last_index().value);
    REQUIRE(update_commit(x));
    propose_with_time(15);
    CHECK(must_delay(x, t0));
    propose_many(x, 1);
    CHECK(!must_delay(x, t0));
    store_all(x);
  }
}

TEST_CASE("commands do not wait if the other members are far away") {
  auto x = with_one_of_sixteen(50ms);
  record_of(x, 2).timing.acknowledged(50ms);
  CHECK(!must_delay(x, t0));
  CHECK(!x.batch_delay.ends_at());
}

// -- reads --------------------------------------------------------------------

TEST_CASE("on a fast link, the next round waits for the answers to the last") {
  auto x = at_distance(700us);
  add_read(x);
  REQUIRE(wants_round(x, t0));
  ask_all(x, t0);
  add_read(x);
  CHECK(!wants_round(x, t0 + 1h));
  CHECK(!next_round_at(x));
}

TEST_CASE("on a slow link, the next round begins after a pause, §6.4") {
  auto x = at_distance(50ms);
  add_read(x);
  REQUIRE(wants_round(x, t0));
  CHECK(!next_round_at(x));
  CHECK(ask_quorum(x, t0) == ids({2, 3}));
  CHECK(!next_round_at(x));
  add_read(x);
  CHECK(!wants_round(x, t0 + 999us));
  CHECK(wants_round(x, t0 + 1ms));
  CHECK(next_round_at(x) == t0 + 1ms);
}

TEST_CASE("on a fast link, few members are asked, and after 5 ms all") {
  auto x = at_distance(100us);
  CHECK(!x.ask_all_at);
  add_read(x);
  CHECK(ask_quorum(x, t0) == ids({2}));
  CHECK(x.ask_all_at == t0 + 5ms);
  answer_round(x, 2, t0 + 100us);
  CHECK(!x.ask_all_at);
}

TEST_CASE("a batch of many commands does not wait for all clients") {
  group_commit_delay x;
  x.committed(256);
  CHECK(x.wait(95, 1000, 1ms, t0));
  CHECK(!x.wait(96, 1000, 1ms, t0));
  // That was no reason to give up waiting.
  x.sent();
  CHECK(x.wait(1, 10, 1ms, t0));
}
