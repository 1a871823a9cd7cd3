#include "caf/raft/core/requests/command_window.hpp"

#include "core/fixture.hpp"

#include <deque>

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;

namespace {

constexpr size_t least = command_window::least;
constexpr size_t huge = size_t{1} << 40;
constexpr timespan patience = 4s;

/// A window whose commands are appended at once.
struct appending {
  command_window window{patience};
  time_point now = t0;
  index_t last;

  bool has_room(size_t size) const {
    return window.has_room(size, now);
  }

  /// @param bytes The size of the entry.
  void send(size_t bytes, timespan time_left = patience) {
    request_id id{(++last).value};
    window.sent(id, {bytes - entry::header_size}, time_left, now);
    window.answered(id, last);
  }

  void done_after(timespan took) {
    now += took;
    window.done(last, now);
  }

  /// Returns the limit, as a multiple of the lowest one.
  size_t limit() const {
    auto copy = *this;
    size_t bytes = 0;
    for (; copy.has_room(1024); bytes += 1024)
      copy.send(1024);
    return bytes / least;
  }
};

/// The limit after one command of this size that took this long.
size_t limit_after(size_t bytes, timespan took, appending x = {}) {
  x.send(bytes);
  x.done_after(took);
  return x.limit();
}

/// A cluster that gets more commands, of 1000 bytes each, than it can commit.
struct overloaded_cluster : appending {
  size_t bytes_per_ms = 0;
  std::deque<time_point> uncommitted;
  size_t carried = 0;
  size_t in_time = 0;
  size_t late = 0;

  void run(timespan time, size_t commands_per_ms) {
    for (auto end = now + time; now < end; now += 1ms) {
      for (size_t i = 0; i < commands_per_ms && has_room(1000); ++i) {
        send(1000);
        uncommitted.push_back(now);
      }
      commit();
    }
  }

  void commit() {
    for (carried += bytes_per_ms; carried >= 1000 && !uncommitted.empty();
         carried -= 1000) {
      ++(now - uncommitted.front() <= patience ? in_time : late);
      uncommitted.pop_front();
      window.done(last - uncommitted.size(), now);
    }
    if (uncommitted.empty())
      carried = 0;
  }
};

} // namespace

TEST_CASE("there is room for one large command of any size") {
  appending x;
  CHECK(x.has_room(huge));
  // Small ones do not keep it out.
  x.send(1000);
  CHECK(x.has_room(huge));
  x.send(huge);
  CHECK_FALSE(x.has_room(1));
  CHECK_FALSE(x.has_room(huge));
  x.done_after(1h);
  CHECK(x.has_room(huge));
}

TEST_CASE("commands under way stay within the limit") {
  appending x;
  x.send(least - 100);
  CHECK(x.has_room(100));
  CHECK_FALSE(x.has_room(101));
  CHECK(x.window.awaited() == index_t{1});
  x.done_after(3s);
  CHECK(x.has_room(101));
  CHECK_FALSE(x.window.awaited());
}

TEST_CASE("there is no room once the oldest entry has used half of its time") {
  appending x;
  x.send(100);
  x.now += patience / 2;
  CHECK(x.has_room(10));
  x.now += 1ns;
  CHECK_FALSE(x.has_room(10));
}

TEST_CASE("a client with a very short time limit does not close the window") {
  appending x;
  x.send(100, 1ms);
  x.now += patience / 8;
  CHECK(x.has_room(10));
}

TEST_CASE("an answer covers the commands before it, whose answers were lost") {
  appending x;
  x.window.sent(request_id{1}, {least / 2}, patience, t0);
  x.last = index_t{1};
  x.now += 1ms;
  x.send(least / 2);
  CHECK_FALSE(x.has_room(10));
  x.done_after(patience / 3);
  CHECK(x.limit() == 1);
}

TEST_CASE("the limit follows the time that commands take") {
  CHECK(limit_after(1000, 1ms) == 1);
  CHECK(limit_after(least, 1ms) == 2);
  CHECK(limit_after(10 * least, patience / 4) == 20);
  // Neither quick nor slow.
  CHECK(limit_after(10 * least, patience / 3) == 1);
  appending wide;
  wide.send(50 * least);
  wide.done_after(0ms);
  REQUIRE(wide.limit() == 100);
  CHECK(limit_after(100 * least, patience / 2, wide) == 100);
  CHECK(limit_after(100 * least, patience, wide) == 50);
  CHECK(limit_after(100 * least, 8 * patience, wide) == 6);
  CHECK(limit_after(100, 10 * patience, wide) == 1);
}

TEST_CASE("in an overload, all commands that are sent are done in time") {
  overloaded_cluster x;
  x.bytes_per_ms = 100;
  x.run(60s, 10);
  CHECK(x.late == 0);
  // The link is never idle.
  CHECK(x.in_time > 5900);
}

TEST_CASE("the limit shrinks when a link becomes slow") {
  overloaded_cluster x;
  x.bytes_per_ms = 100'000;
  x.run(5s, 100);
  CHECK(x.late == 0);
  CHECK(x.in_time > 450'000);
  x.bytes_per_ms = 50;
  x.run(200s, 100);
  x.late = 0;
  x.in_time = 0;
  x.run(60s, 100);
  CHECK(x.late == 0);
  CHECK(x.in_time > 2900);
}

TEST_CASE("a slow commit is forgotten after a rest") {
  appending x;
  x.send(100);
  x.done_after(1s);
  x.send(100);
  CHECK(x.window.last_took() == 1s);
  x.done_after(1s);
  x.now += 2s;
  x.send(100);
  CHECK(x.window.last_took() == 0s);
}

TEST_CASE("a refusal that overtakes gives back only its own room") {
  command_window window{patience};
  window.sent(request_id{1}, {least / 4}, patience, t0);
  window.sent(request_id{2}, {least / 4}, patience, t0 + 1ms);
  window.sent(request_id{3}, {least / 4}, patience, t0 + 2ms);
  auto third = least / 3;
  CHECK_FALSE(window.has_room(third, t0 + 3ms));
  window.answered(request_id{3}, index_t{});
  CHECK(window.has_room(third, t0 + 3ms));
  CHECK_FALSE(window.has_room(least / 2 - 1, t0 + 3ms));
}
