#include "caf/raft/compat/idle_polling.hpp"

#include <doctest/doctest.h>

#include <vector>

using namespace caf::raft;
using namespace std::chrono_literals;

namespace {

/// A thread whose work takes no time.
struct polling_thread {
  /// @returns How long it has polled.
  timespan pause(timespan length) {
    auto begin = time;
    while (time < begin + length && rule.polls(time)) {
      rule.yielded(time, time + yield);
      time += yield;
    }
    auto polled = time - begin;
    if (polled < length)
      time = begin + length + waking;
    rule.found_work(time);
    rule.worked(time, work);
    return polled;
  }

  /// Repeats pauses, and returns the share of the time in which it has polled.
  double share(const std::vector<timespan>& pauses, timespan span = 1s) {
    timespan polled{};
    for (auto end = time + span; time < end;)
      for (auto x : pauses)
        polled += pause(x);
    return 1.0 * polled / span;
  }

  detail::idle_polling rule{200us};
  time_point time{1h};
  timespan yield = 10us;
  timespan waking = 50us;
  size_t work = 1;
};

} // namespace

TEST_CASE("a thread polls only while its pauses are short") {
  CHECK(polling_thread{}.share({50us, 150us}) > 0.96);
  CHECK(polling_thread{}.share({210us}) == 0);
  CHECK(polling_thread{}.share({10us, 10us, 1ms}) == 0);
}

TEST_CASE("the answers to heartbeats do not make a thread poll") {
  std::vector<timespan> round(20, 10us);
  round.emplace_back(100ms);
  CHECK(polling_thread{}.share(round) == 0);
}

TEST_CASE("when the load ends, a thread polls once, up to its limit") {
  polling_thread x;
  x.share({50us});
  CHECK(x.pause(100ms) == 200us);
  CHECK(x.pause(100ms) == 0us);
  CHECK(x.share({50us}) > 0.96);
}

TEST_CASE("the limit of polling is between zero and 10 ms") {
  for (auto limit : {timespan::min(), timespan{}, timespan::max()}) {
    polling_thread x{detail::idle_polling{limit}};
    x.share({50us});
    CHECK(x.pause(1s) == (limit > 0s ? 10ms : 0ms));
  }
}

TEST_CASE("a thread hardly polls while another program needs its core") {
  polling_thread x;
  x.share({50us});
  x.yield = 3ms;
  CHECK(x.share({50us}, 10s) < 0.01);
  x.yield = 10us;
  x.share({50us});
  CHECK(x.share({50us}) > 0.96);
}

TEST_CASE("a single stall does not end the polling") {
  polling_thread x;
  x.share({50us});
  x.rule.yielded(x.time - 1s, x.time);
  CHECK(x.share({50us}) > 0.96);
}

TEST_CASE("a thread polls only while that gets more work done") {
  polling_thread x;
  auto share_if_waking_takes = [&](timespan waking) {
    x.waking = waking;
    x.share({80us}, 5s);
    return x.share({80us}, 2s);
  };
  CHECK(share_if_waking_takes(50us) > 0.96);
  CHECK(share_if_waking_takes(4us) < 0.02);
  CHECK(share_if_waking_takes(50us) > 0.96);
}

TEST_CASE("what polling gains under one load does not decide for another") {
  polling_thread x{.waking = 0us, .work = 100};
  x.share({80us}, 5s);
  REQUIRE(x.share({80us}) < 0.02);
  x.waking = 50us;
  SUBCASE("a lighter load") {
    x.work = 1;
    x.share({80us}, 600ms);
  }
  SUBCASE("after a pause") {
    x.pause(1s);
  }
  CHECK(x.share({80us}) > 0.96);
}
