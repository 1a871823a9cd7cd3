#include "caf/raft/cluster/send_window.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <deque>
#include <random>
#include <vector>

using namespace caf::raft;
using namespace std::chrono_literals;

namespace {

/// A sender, on a link with a queue of any length.
struct busy_link {
  /// Bytes per second.
  int64_t rate = 0;
  timespan way{};
  /// Each report takes up to this much longer.
  timespan jitter{};
  /// The bytes that the sender has left. By default, they never end.
  size_t waiting = SIZE_MAX;
  size_t frame_size = 1 << 20;

  struct result {
    /// The share of the rate that was used.
    double used = 0;
    /// 99 % of urgent messages would have arrived within this time.
    timespan wait{};
  };

  result run_for(timespan time) {
    std::vector<timespan> waits;
    auto before = window.read();
    for (auto end = now + time; now < end; now += 1ms) {
      for (; !reports.empty() && reports.front().first <= now;
           reports.pop_front())
        REQUIRE(window.reported(reports.front().second, now));
      send();
      waits.push_back(free_at - now + way);
    }
    std::ranges::sort(waits);
    auto possible = rate * (time / 1ms) / 1000;
    return {static_cast<double>(window.read() - before)
              / static_cast<double>(possible),
            waits[waits.size() * 99 / 100]};
  }

  void send() {
    free_at = std::max(free_at, now);
    for (size_t size = 1; size > 0 || window.wants_mark();) {
      if (window.wants_mark()) {
        timespan late{static_cast<int64_t>(rng() % (jitter.count() + 1))};
        reports.emplace_back(free_at + 2 * way + late, window.mark(now));
      }
      size = waiting > 0 ? window.take(std::min(waiting, frame_size), now) : 0;
      waiting -= size;
      free_at += timespan{1s} * static_cast<int64_t>(size) / rate;
    }
  }

  send_window window{};
  time_point now{};
  time_point free_at{};
  std::deque<std::pair<time_point, uint64_t>> reports{};
  std::mt19937_64 rng{1};
};

/// A window whose first mark has come back after `round_trip`.
send_window measured(timespan round_trip) {
  send_window result;
  REQUIRE(result.wants_mark());
  REQUIRE(result.reported(result.mark({}), time_point{round_trip}));
  return result;
}

} // namespace

TEST_CASE("a window lets pass quarters of its size until it is full") {
  auto window = measured(10ms);
  auto quarter = window.size() / 4;
  for (int i = 0; i < 4; ++i)
    CHECK(window.take(1 << 20, {}) == quarter);
  CHECK(window.take(1 << 20, {}) == 0);
  CHECK(window.take(8, {}) == 0);
  REQUIRE(window.wants_mark());
  CHECK(window.reported(window.mark({}), time_point{10ms}));
  CHECK(window.take(8, {}) == 8);
}

TEST_CASE("a window takes only the report of the oldest mark") {
  auto window = measured(10ms);
  CHECK_FALSE(window.reported(0, {}));
  window.take(8, {});
  auto first = window.mark({});
  window.take(8, {});
  auto second = window.mark({});
  CHECK_FALSE(window.reported(second, {}));
  CHECK_FALSE(window.reported(second + 8, {}));
  CHECK(window.read() == 0);
  CHECK(window.reported(first, {}));
  CHECK(window.reported(second, {}));
  CHECK(window.read() == 16);
}

TEST_CASE("a window that is not used up grows only nearby, and only a little") {
  auto size_after_small_messages = [](timespan round_trip) {
    auto window = measured(round_trip);
    for (int i = 0; i < 10'000; ++i) {
      REQUIRE(window.take(200, {}) == 200);
      if (window.wants_mark())
        window.reported(window.mark({}), time_point{round_trip});
    }
    return window.size();
  };
  CHECK(size_after_small_messages(10ms) == send_window{}.size());
  CHECK(size_after_small_messages(100us) >= 32 << 10);
  CHECK(size_after_small_messages(100us) < 64 << 10);
}

TEST_CASE(
  "small frames do not make a window too large for a slow link nearby") {
  for (int64_t rate : {100'000, 400'000, 650'000})
    for (size_t frame : {16, 48, 200}) {
      CAPTURE(rate);
      CAPTURE(frame);
      auto round_trip = 100us
                        + timespan{1s} * static_cast<int64_t>(frame) / rate;
      auto window = measured(100us);
      for (time_point now{}; now < time_point{5s}; now += 2 * round_trip) {
        REQUIRE(window.take(frame, now) == frame);
        if (window.wants_mark())
          window.reported(window.mark(now), now + round_trip);
      }
      auto passes_quickly
        = static_cast<size_t>(rate * send_window::short_wait / 1s);
      CHECK(window.size() <= std::max(passes_quickly, send_window::initial));
    }
}

TEST_CASE("a window fills the link and keeps its queue short") {
  struct row {
    int64_t rate;
    timespan way;
    timespan longest_wait;
  };
  for (auto x : {row{100'000, 10ms, 60ms}, row{100'000, 1ms, 60ms},
                 row{20'000, 10ms, 400ms}, row{150'000, 30ms, 100ms},
                 row{1'000'000, 5ms, 45ms}, row{400'000, 60ms, 170ms},
                 row{1'000'000, 150ms, 400ms}, row{10'000'000, 5ms, 45ms},
                 row{100'000'000, 40ms, 120ms}}) {
    CAPTURE(x.rate);
    CAPTURE(x.way / 1ms);
    busy_link link{x.rate, x.way};
    link.run_for(5s);
    auto got = link.run_for(20s);
    CHECK(got.used > 0.9);
    CHECK(got.wait / 1ms <= x.longest_wait / 1ms);
  }
}

TEST_CASE("single frames do not make a window too large for its link") {
  for (int64_t rate : {100'000, 400'000, 2'000'000}) {
    CAPTURE(rate);
    busy_link link{rate, 2ms, 10ms};
    for (int i = 0; i < 2000; ++i) {
      // Each frame takes up to 80 ms, and has passed before the next one.
      link.waiting = 1 + link.rng() % static_cast<size_t>(rate * 80 / 1000);
      link.run_for(150ms);
    }
    link.waiting = SIZE_MAX;
    CHECK(link.run_for(300ms).wait < 120ms);
  }
}

TEST_CASE("a window grows if its way has become longer during a rest") {
  for (timespan way = 52ms; way < 110ms; way += 2ms)
    for (size_t frame_size : {3'000, 30'000, 1'000'000}) {
      CAPTURE(way / 1ms);
      CAPTURE(frame_size);
      busy_link link{10'000'000, 50ms, {}, 1000, frame_size};
      link.run_for(2s);
      link.way = way;
      link.waiting = SIZE_MAX;
      link.run_for(20s);
      CHECK(link.run_for(5s).used > 0.8);
    }
}

TEST_CASE("a window follows a link that changes") {
  busy_link link{1'000'000, 5ms};
  link.run_for(5s);
  auto longest_wait = 60ms;
  SUBCASE("it becomes slower") {
    link.rate /= 10;
  }
  SUBCASE("it becomes so slow that it seems to stand still") {
    link.rate *= 10;
    link.run_for(5s);
    link.rate /= 100;
    link.run_for(20s);
  }
  SUBCASE("it becomes faster") {
    link.rate *= 10;
  }
  SUBCASE("its way becomes longer") {
    link.way = 150ms;
    longest_wait = 400ms;
  }
  link.run_for(10s);
  auto got = link.run_for(10s);
  CHECK(got.used > 0.9);
  CHECK(got.wait / 1ms <= longest_wait / 1ms);
}

TEST_CASE("a window that was not used for a second begins anew") {
  busy_link link{10'000'000, 5ms};
  link.run_for(5s);
  auto& window = link.window;
  for (auto& x : link.reports)
    window.reported(x.second, link.now);
  CHECK(window.take(50'000, link.now + 900ms) == 50'000);
  CHECK(window.take(50'000, link.now + 1100ms) == 0);
  REQUIRE(window.wants_mark());
  window.mark(link.now + 1100ms);
  CHECK(window.take(50'000, link.now + 1100ms) == send_window::initial / 4);
}

TEST_CASE("a window does not take jitter for a queue") {
  for (timespan jitter : {20ms, 50ms}) {
    CAPTURE(jitter / 1ms);
    busy_link link{10'000'000, 1ms, jitter};
    link.run_for(10s);
    CHECK(link.run_for(20s).used > 0.5);
  }
}
