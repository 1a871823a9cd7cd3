#include "caf/raft/core/batch_timing.hpp"

#include "core/leader_fixture.hpp"

#include <deque>

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;

namespace {

constexpr timespan usual = 1ms;

/// Clients that each send their next command after an answer, and a leader with
/// at most one batch in flight.
struct closed_loop {
  group_commit_delay delay;
  time_point now = t0;
  /// How many clients are about to send a command.
  size_t coming;
  size_t waiting = 0;
  size_t underway = 0;
  time_point committed_at{};
  std::vector<size_t> batches;

  explicit closed_loop(size_t clients) : coming(clients) {
    // nop
  }

  /// Advances time by 10 us, in which one client sends a command.
  void step() {
    now += 10us;
    if (coming > 0) {
      --coming;
      ++waiting;
    }
    if (underway > 0 && now >= committed_at) {
      delay.committed(underway + waiting);
      coming += underway;
      underway = 0;
    }
    if (underway > 0 || waiting == 0 || delay.wait(waiting, 0, usual, now))
      return;
    delay.sent();
    batches.push_back(waiting);
    underway = waiting;
    waiting = 0;
    committed_at = now + usual;
  }
};

/// After a commit with 16 open commands.
group_commit_delay with_sixteen() {
  group_commit_delay x;
  x.committed(16);
  return x;
}

/// A leader that has just committed 16 commands, which member 2 has stored.
leader after_sixteen() {
  auto x = lead(2, log_of({1}));
  commit_first(x, 2);
  propose_many(x, 16);
  take_write(x);
  REQUIRE(next_for(x, 2));
  acknowledge_at(x, 2, 18, t0 + 1ms);
  x.state.log.stored(stored(x.state.log.newest_write()));
  REQUIRE(update_commit(x));
  return x;
}

} // namespace

TEST_CASE("the commands of clients that wait for answers end up in one batch") {
  closed_loop x{64};
  for (int i = 0; i < 10'000; ++i)
    x.step();
  REQUIRE(x.batches.size() > 20);
  CHECK(std::count(x.batches.end() - 20, x.batches.end(), size_t{64}) == 20);
}

TEST_CASE("the commands of few clients are not delayed") {
  group_commit_delay x;
  CHECK(!x.wait(1, 0, usual, t0));
  x.committed(2);
  CHECK(!x.wait(1, 0, usual, t0));
  CHECK(!x.ends_at());
}

TEST_CASE("a large batch is not delayed") {
  auto x = with_sixteen();
  CHECK(!x.wait(1, 1 << 20, usual, t0));
}

TEST_CASE("a delay is limited") {
  auto x = with_sixteen();
  CHECK(x.wait(1, 0, usual, t0));
  REQUIRE(x.ends_at() == t0 + 3 * usual);
  CHECK(x.wait(15, 0, usual, *x.ends_at() - 1ns));
  CHECK(!x.wait(15, 0, usual, *x.ends_at()));
  // Even if the disks are slow.
  auto y = with_sixteen();
  CHECK(y.wait(1, 0, 1h, t0));
  CHECK(*y.ends_at() <= t0 + 20ms);
}

TEST_CASE("delays that gather no commands become rare") {
  auto x = with_sixteen();
  size_t waits = 0;
  auto now = t0;
  for (int i = 0; i < 1000; ++i) {
    now += 10ms;
    if (x.wait(5, 0, usual, now)) {
      ++waits;
      CHECK(!x.wait(5, 0, usual, *x.ends_at()));
    }
    x.sent();
  }
  CHECK(waits < 40);
  // Once all expected commands are there, they leave at once.
  CHECK(!x.wait(16, 0, usual, now));
  x.sent();
}

TEST_CASE(
  "commands of clients that do not wait for answers are seldom delayed") {
  group_commit_delay x;
  size_t waits = 0;
  size_t waiting = 0;
  size_t underway = 0;
  auto committed_at = t0;
  // A command every 50 us, without waiting for answers.
  for (auto now = t0; now < t0 + 2s; now += 50us) {
    ++waiting;
    if (underway > 0 && now >= committed_at) {
      x.committed(underway + waiting);
      underway = 0;
    }
    if (underway > 0)
      continue;
    if (x.wait(waiting, 0, usual, now)) {
      ++waits;
      continue;
    }
    x.sent();
    underway = std::exchange(waiting, 0);
    committed_at = now + usual;
  }
  MESSAGE("of 40,000 times: ", waits);
  CHECK(waits < 2000);
}

TEST_CASE("delayed commands are not sent, earlier entries are") {
  auto x = after_sixteen();
  propose_many(x, 3);
  CHECK(must_delay(x, t0 + 1ms));
  CHECK(text_of(next_for(x, 2, t0 + 1ms)) == "nothing");
  CHECK(!next_append_at(x, record_of(x, 2), {}));
  // Member 3 is still probed, and lacks entries that member 2 has.
  auto order = next_for(x, 3, t0 + 1ms);
  REQUIRE(order);
  CHECK(order->last == index_t{19});
  auto written = take_write(x);
  REQUIRE(written);
  CHECK(written->append.size() == 3);
  CHECK(next_for(x, 2, t0 + 1ms)->last == index_t{22});
}

TEST_CASE("a leader that transfers its leadership delays no commands") {
  auto x = after_sixteen();
  propose_many(x, 3);
  REQUIRE(begin_transfer(x, server_id{2}, t0 + 1ms, {}));
  CHECK(!must_delay(x, t0 + 1ms));
}
