#include "caf/raft/core/progress.hpp"

#include "core/death.hpp"
#include "core/progress_fixture.hpp"

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;
using namespace progress_fixture;

TEST_CASE("an empty probe finds out which entries in flight have arrived") {
  auto x = caught_up(10);
  x.sent(i(20), 100, t0);
  x.sent(i(30), 100, t0);
  x.ask();
  CHECK(x.asks());
  CHECK(x.next_index() == i(30));
  CHECK(!x.meets());
  x.sent(i(30), 0, t0);
  CHECK(!x.asks());
  CHECK(x.inflight_messages() == 1);
  SUBCASE("it has all of them") {
    // It acknowledges the entries in flight, then the probe.
    x.acknowledged(i(19), t0);
    CHECK(x.state() == probe);
    x.acknowledged(i(29), t0);
    CHECK(x.state() == replicate);
    CHECK(x.next_index() == i(30));
    CHECK(x.inflight_messages() == 0);
  }
  SUBCASE("it has some of them") {
    x.refused(i(29), i(20));
    CHECK(x.state() == probe);
    CHECK(x.next_index() == i(20));
    CHECK(!x.asks());
  }
}

TEST_CASE(
  "an unanswered probe is followed by an empty probe after its entries") {
  progress x{i(8), t0};
  x.sent(i(20), 1000, t0);
  x.ask();
  CHECK(x.next_index() == i(20));
  // With nothing in flight there is no empty probe.
  progress y{i(8), t0};
  y.ask();
  CHECK(!y.asks());
  CHECK(y.next_index() == i(8));
}

TEST_CASE("a probe that is refused after questions about it is not repeated") {
  for (auto questions : {1, 2, 3}) {
    CAPTURE(questions);
    progress x{i(8), t0};
    x.sent(i(9), 1000, t0);
    // The probe is still on its way, and heartbeats overtake it.
    for (auto n = 0; n < questions; ++n) {
      x.ask();
      x.sent(i(9), 0, t0);
    }
    x.refused(i(7), i(8));
    CHECK(x.next_index() == i(7));
    x.sent(i(8), 1000, t0);
    // The refusal of a question only says that the logs differ at entry 8.
    x.refused(i(8), i(8));
    CHECK(x.next_index() == i(7));
    CHECK(x.inflight_messages() == 1);
  }
}
