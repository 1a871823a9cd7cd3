#include <caf/raft/http/turn_pacing.hpp>

#include <doctest/doctest.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <vector>

using namespace caf::raft::admin;
namespace raft = caf::raft;
using namespace std::chrono_literals;

namespace {

/// A thread whose clients send a request each, one after the other.
struct paced_thread {
  turn_pacing pacing;
  std::vector<turn_pacing::client> clients;
  raft::time_point now{1h + 7us};

  explicit paced_thread(size_t count) : clients(count) {
    // nop
  }

  /// @param pause The time between two requests.
  void serve(size_t requests, raft::timespan pause) {
    for (size_t i = 0; i < requests; ++i) {
      now += pause;
      pacing.asked(clients[i % clients.size()]);
      pacing.next_turn(now);
    }
  }
};

/// Returns how far apart the turns of a thread begin.
raft::timespan interval(size_t clients, raft::timespan pause) {
  paced_thread x{clients};
  x.serve(1000 + 4 * clients, pause);
  auto first = x.pacing.next_turn(x.now);
  return first == x.now ? raft::timespan{} : x.pacing.next_turn(first) - first;
}

} // namespace

TEST_CASE("a thread with many clients rests for an eighth to a quarter of the "
          "time between two requests of a client") {
  CHECK(interval(64, 20us) == 256us);
  CHECK(interval(64, 50us) == 512us);
  CHECK(interval(64, 100us) == 1024us);
  CHECK(interval(100, 10us) == 128us);
  CHECK(interval(1000, 100us) == 1024us);
}

TEST_CASE("a thread does not rest for a few requests") {
  CHECK(interval(1, 10us) == 0us);
  CHECK(interval(4, 100us) == 0us);
  CHECK(interval(15, 100us) == 0us);
  // Many clients that hardly ever send one.
  CHECK(interval(1000, 1ms) == 0us);
}

TEST_CASE("a thread stops resting when most of its clients leave") {
  paced_thread x{64};
  x.serve(1000, 100us);
  REQUIRE(x.pacing.next_turn(x.now) > x.now);
  x.now += 100ms;
  CHECK(x.pacing.next_turn(x.now) == x.now);
}

TEST_CASE("threads that rest equally long go on at the same time") {
  paced_thread one{64};
  paced_thread other{70};
  other.now += 300us;
  for (auto* x : {&one, &other})
    x->serve(1000, 100us);
  auto now = std::max(one.now, other.now);
  auto next = one.pacing.next_turn(now);
  CHECK(next > now);
  CHECK(other.pacing.next_turn(now) == next);
}

TEST_CASE("connections with a single request say nothing of their clients") {
  turn_pacing pacing;
  raft::time_point now{1h};
  for (int i = 0; i < 1000; ++i) {
    turn_pacing::client fresh;
    pacing.asked(fresh);
    now += 100us;
    CHECK(pacing.next_turn(now) == now);
  }
}
