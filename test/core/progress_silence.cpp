// When entries in flight count as stalled.

#include "caf/raft/core/progress.hpp"

#include "core/progress_fixture.hpp"

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;
using namespace progress_fixture;

TEST_CASE(
  "a follower is stalled if it does not answer a message that has arrived") {
  auto x = caught_up(10);
  CHECK(!x.stalled(t0 + 1h, 1s));
  x.asked(round_t{1});
  x.sent(i(20), 100, t0);
  x.asked(round_t{2});
  x.asked(round_t{3});
  // This heartbeat left before the message.
  x.answered(round_t{1}, t0);
  CHECK(!x.stalled(t0 + 1h, 1s));
  x.answered(round_t{2}, t0 + 5s);
  x.answered(round_t{3}, t0 + 6s);
  CHECK(!x.stalled(t0 + 5250ms, 1s));
  CHECK(x.stalled(t0 + 5251ms, 1s));
  SUBCASE("until it answers") {
    x.acknowledged(i(19), t0 + 7s);
    CHECK(!x.stalled(t0 + 1h, 1s));
  }
  SUBCASE("and the time starts again when the message is repeated") {
    x.reset();
    x.sent(i(20), 100, t0 + 7s);
    x.answered(round_t{3}, t0 + 7s);
    CHECK(!x.stalled(t0 + 1h, 1s));
    x.asked(round_t{4});
    x.answered(round_t{4}, t0 + 7s);
    CHECK(!x.stalled(t0 + 8s, 1s));
    CHECK(x.stalled(t0 + 8001ms, 1s));
  }
}

TEST_CASE("entries are sent to a follower with a slow disk only once") {
  auto x = caught_up(2);
  auto now = t0;
  size_t repeated = 0;
  for (uint64_t n = 2; n <= 20; ++n) {
    x.sent(i(n + 1), 100, now);
    // Each entry takes two seconds to store. Heartbeats go on.
    for (auto stored = now + 2s; now < stored; now += 100ms) {
      x.asked(round_t{n});
      x.answered(round_t{n}, now);
      if (x.stalled(now, 1s)) {
        ++repeated;
        x.send_again(i(n - 1));
        x.sent(i(n + 1), 100, now);
      }
    }
    x.acknowledged(i(n), now);
  }
  // Only the first entry was repeated: the disk's speed was not known yet.
  CHECK(repeated == 1);
  // If it stops answering, it is stalled after 8 times the limit at most.
  x.sent(i(22), 100, now);
  x.asked(round_t{22});
  x.answered(round_t{22}, now);
  CHECK(x.stalled(now + 8001ms, 1s));
}

TEST_CASE("the time of a broken connection does not count as a slow disk") {
  auto x = caught_up(2);
  x.sent(i(3), 100, t0);
  x.reset();
  x.sent(i(3), 100, t0 + 1h);
  x.acknowledged(i(2), t0 + 1h);
  x.sent(i(4), 100, t0 + 1h);
  x.asked(round_t{1});
  x.answered(round_t{1}, t0 + 1h);
  CHECK(x.stalled(t0 + 1h + 1001ms, 1s));
}

TEST_CASE("a follower that keeps answering is not stalled") {
  constexpr size_t mebibyte = 1 << 20;
  auto x = caught_up(2);
  for (uint64_t n = 2; n <= 9; ++n)
    x.sent(i(n + 1), mebibyte, t0);
  x.asked(round_t{1});
  // Its disk takes almost an election timeout for each entry.
  x.answered(round_t{1}, t0);
  auto now = t0;
  for (uint64_t n = 2; n <= 9; ++n) {
    now += 900ms;
    CHECK(!x.stalled(now, 1s));
    x.acknowledged(i(n), now);
    x.asked(round_t{n});
    x.answered(round_t{n}, now);
  }
}

TEST_CASE("answered questions do not count as a slow disk") {
  auto x = caught_up(2);
  auto now = t0;
  x.sent(i(3), 100, now);
  for (round_t round{1}; round <= round_t{9}; ++round) {
    x.asked(round);
    x.answered(round, now);
    now += 1001ms;
    REQUIRE(x.stalled(now, 1s));
    x.ask();
    x.sent(i(3), 0, now);
    // The member has the entry before, and waits for free space.
    x.acknowledged(i(1), now);
  }
}
