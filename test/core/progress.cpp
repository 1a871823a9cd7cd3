#include "caf/raft/core/progress.hpp"

#include "core/death.hpp"
#include "core/progress_fixture.hpp"

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;
using namespace progress_fixture;

// -- probe --------------------------------------------------------------------

TEST_CASE("a probe waits for its answer, §10.2.1") {
  settings cfg;
  progress x{i(8), t0};
  CHECK(x.state() == probe);
  CHECK(x.match_index() == i(0));
  CHECK(!x.meets());
  CHECK(x.may_send(0, cfg));
  x.sent(i(20), 1000, t0);
  CHECK(x.next_index() == i(8));
  CHECK(x.inflight_messages() == 1);
  CHECK(x.inflight_bytes() == 1000);
  CHECK(!x.may_send(0, cfg));
}

TEST_CASE("after an accepted probe, replication continues after its entries") {
  progress x{i(8), t0};
  x.sent(i(20), 1000, t0);
  CHECK(x.acknowledged(i(19), t0));
  CHECK(x.state() == replicate);
  CHECK(x.match_index() == i(19));
  CHECK(x.next_index() == i(20));
  CHECK(x.inflight_bytes() == 0);
}

TEST_CASE("a probe is accepted even if only a part of it is durable") {
  progress x{i(8), t0};
  x.sent(i(20), 1000, t0);
  CHECK(x.acknowledged(i(7), t0));
  CHECK(x.state() == replicate);
  CHECK(x.match_index() == i(7));
  // The follower is still storing the rest, so it is not sent again.
  CHECK(x.next_index() == i(20));
  CHECK(x.inflight_messages() == 1);
  CHECK(x.acknowledged(i(12), t0));
  CHECK(x.inflight_messages() == 1);
  CHECK(x.acknowledged(i(19), t0));
  CHECK(x.inflight_messages() == 0);
}

TEST_CASE("a success for earlier entries does not answer a probe") {
  progress x{i(8), t0};
  x.sent(i(20), 1000, t0);
  CHECK(x.acknowledged(i(5), t0));
  CHECK(x.match_index() == i(5));
  CHECK(x.state() == probe);
  CHECK(x.next_index() == i(8));
  CHECK(x.inflight_messages() == 1);
}

TEST_CASE("after a refused probe, the next one follows the hint") {
  struct row {
    uint64_t match;
    uint64_t next;
    uint64_t rejected;
    uint64_t wanted;
    uint64_t expected;
  };
  for (auto& x : {row{0, 10, 9, 4, 4}, row{0, 10, 9, 1, 1},
                  // Each refusal goes back by at least one entry.
                  row{0, 10, 9, 10, 9}, row{0, 10, 9, 99, 9},
                  // It never goes back before the match index.
                  row{5, 10, 9, 2, 6}, row{5, 10, 9, 6, 6},
                  // A refusal of another message is ignored.
                  row{0, 10, 8, 4, 10}, row{0, 10, 10, 4, 10},
                  row{5, 10, 5, 4, 10}, row{5, 10, 0, 1, 10}}) {
    CAPTURE(x.rejected);
    CAPTURE(x.wanted);
    progress p{i(x.next), t0};
    p.sent(i(x.next), 0, t0);
    if (x.match > 0)
      p.acknowledged(i(x.match), t0);
    p.refused(i(x.rejected), i(x.wanted));
    CHECK(p.state() == probe);
    CHECK(p.next_index() == i(x.expected));
    CHECK(p.inflight_messages() == (x.expected == x.next ? 1 : 0));
  }
}

TEST_CASE("a repeated refusal changes nothing") {
  progress x{i(10), t0};
  x.sent(i(11), 100, t0);
  x.refused(i(9), i(4));
  CHECK(x.next_index() == i(4));
  x.refused(i(9), i(2));
  CHECK(x.next_index() == i(4));
  x.sent(i(11), 100, t0);
  x.refused(i(9), i(2));
  CHECK(x.next_index() == i(4));
  CHECK(x.inflight_messages() == 1);
}

// -- replicate ----------------------------------------------------------------

TEST_CASE("entries are sent while earlier ones are in flight, §10.2.1") {
  auto x = caught_up(10);
  x.sent(i(50), 4000, t0);
  CHECK(x.next_index() == i(50));
  x.sent(i(90), 5000, t0);
  CHECK(x.next_index() == i(90));
  CHECK(x.inflight_messages() == 2);
  CHECK(x.inflight_bytes() == 9000);
  CHECK(x.acknowledged(i(49), t0));
  CHECK(x.inflight_messages() == 1);
  CHECK(x.inflight_bytes() == 5000);
  CHECK(x.next_index() == i(90));
  // A success covers all earlier entries.
  x.sent(i(95), 500, t0);
  CHECK(x.acknowledged(i(94), t0));
  CHECK(x.inflight_messages() == 0);
  CHECK(x.inflight_bytes() == 0);
}

TEST_CASE("the times at which messages were sent are known until the answer") {
  auto x = caught_up(10);
  CHECK(!x.newest_sent());
  x.sent(i(20), 100, t0);
  x.sent(i(30), 100, t0 + 1ms);
  x.sent(i(40), 100, t0 + 2ms);
  CHECK(x.newest_sent() == t0 + 2ms);
  CHECK(!x.sent_at(i(18)));
  CHECK(x.sent_at(i(19)) == t0);
  CHECK(x.sent_at(i(38)) == t0 + 1ms);
  CHECK(x.sent_at(i(39)) == t0 + 2ms);
  x.acknowledged(i(29), t0 + 3ms);
  CHECK(!x.sent_at(i(29)));
  x.acknowledged(i(39), t0 + 3ms);
  CHECK(!x.newest_sent());
}

TEST_CASE("messages in flight stay within the window") {
  settings cfg;
  cfg.max_inflight_messages = 3;
  cfg.max_inflight_bytes = 1000;
  auto x = caught_up(10);
  // A message larger than the window is sent alone.
  CHECK(x.may_send(5000, cfg));
  x.sent(i(50), 400, t0);
  CHECK(x.may_send(600, cfg));
  CHECK(!x.may_send(601, cfg));
  x.sent(i(90), 400, t0);
  x.sent(i(130), 100, t0);
  CHECK(!x.has_window(cfg));
  CHECK(!x.may_send(10, cfg));
  x.acknowledged(i(49), t0);
  CHECK(x.may_send(10, cfg));
}

TEST_CASE("a success for acknowledged entries changes nothing") {
  auto x = caught_up(10);
  x.sent(i(20), 100, t0);
  CHECK(!x.acknowledged(i(9), t0));
  CHECK(!x.acknowledged(i(3), t0));
  CHECK(x.match_index() == i(9));
  CHECK(x.next_index() == i(20));
  CHECK(x.inflight_messages() == 1);
}

TEST_CASE("a refusal shows that a message was lost") {
  auto x = caught_up(10);
  x.sent(i(20), 100, t0);
  x.sent(i(30), 100, t0);
  x.sent(i(40), 100, t0);
  SUBCASE("if it refuses a message in flight") {
    // The first one was lost.
    x.refused(i(19), i(10));
    CHECK(x.state() == probe);
    CHECK(x.next_index() == i(10));
    CHECK(x.inflight_messages() == 0);
    // The next message is refused, too.
    x.refused(i(29), i(10));
    x.sent(i(40), 300, t0);
    x.refused(i(29), i(10));
    CHECK(x.inflight_messages() == 1);
    x.acknowledged(i(39), t0);
    CHECK(x.state() == replicate);
  }
  SUBCASE("but not if it refuses anything else") {
    x.refused(i(25), i(10));
    x.refused(i(9), i(5));
    x.refused(i(39), i(5));
    CHECK(x.state() == replicate);
    CHECK(x.next_index() == i(40));
    CHECK(x.inflight_messages() == 3);
  }
}

// -- messages with fewer entries ----------------------------------------------

TEST_CASE("a message that carried fewer entries than ordered is corrected") {
  auto x = caught_up(10);
  x.sent(i(20), 100, t0);
  x.sent(i(60), 900, t0);
  SUBCASE("sent in part") {
    x.sent_less(i(20), i(60), i(31));
    CHECK(x.next_index() == i(31));
    CHECK(x.inflight_messages() == 2);
    x.acknowledged(i(30), t0);
    CHECK(x.inflight_messages() == 0);
    CHECK(x.inflight_bytes() == 0);
  }
  SUBCASE("not sent at all") {
    x.sent_less(i(20), i(60), i(20));
    CHECK(x.next_index() == i(20));
    CHECK(x.inflight_messages() == 1);
    CHECK(x.inflight_bytes() == 100);
  }
  SUBCASE("already acknowledged through an earlier copy") {
    x.acknowledged(i(40), t0);
    x.sent_less(i(20), i(60), i(31));
    CHECK(x.next_index() == i(41));
    CHECK(x.inflight_messages() == 0);
  }
  SUBCASE("only if it is the newest in flight") {
    x.sent_less(i(10), i(20), i(15));
    x.sent_less(i(20), i(50), i(31));
    x.sent_less(i(20), i(60), i(60));
    CHECK(x.next_index() == i(60));
    x.reset();
    x.sent_less(i(20), i(60), i(31));
    CHECK(x.next_index() == i(10));
  }
}

TEST_CASE("a probe that carried fewer entries begins at the same index") {
  progress x{i(8), t0};
  x.sent(i(20), 1000, t0);
  SUBCASE("sent in part") {
    x.sent_less(i(8), i(20), i(12));
    CHECK(x.inflight_messages() == 1);
    x.acknowledged(i(7), t0);
    CHECK(x.next_index() == i(12));
  }
  SUBCASE("not sent at all") {
    x.sent_less(i(8), i(20), i(8));
    CHECK(x.inflight_messages() == 0);
    CHECK(x.next_index() == i(8));
    CHECK(x.may_send(1, settings{}));
  }
}

// -- reset, silence, snapshot -------------------------------------------------

TEST_CASE("after a reset, replication restarts after the match index") {
  auto x = caught_up(10);
  x.sent(i(50), 4000, t0);
  x.sent(i(90), 5000, t0);
  x.acknowledged(i(49), t0);
  x.reset();
  CHECK(x.state() == probe);
  CHECK(x.match_index() == i(49));
  CHECK(x.next_index() == i(50));
  CHECK(x.meets());
  CHECK(x.inflight_messages() == 0);
  CHECK(x.inflight_bytes() == 0);
  // The old messages had arrived.
  x.sent(i(60), 100, t0);
  CHECK(x.acknowledged(i(89), t0));
  CHECK(x.next_index() == i(90));
  CHECK(x.inflight_messages() == 0);
}

TEST_CASE("a reset keeps the position of the last probe") {
  progress x{i(10), t0};
  x.sent(i(11), 100, t0);
  x.refused(i(9), i(4));
  x.sent(i(11), 100, t0);
  x.reset();
  CHECK(x.next_index() == i(4));
  CHECK(x.inflight_messages() == 0);
}

TEST_CASE("a reset goes back to the first entry if nothing matches") {
  progress x{i(1), t0};
  x.sent(i(5), 100, t0);
  x.acknowledged(i(0), t0);
  REQUIRE(x.state() == replicate);
  REQUIRE(x.next_index() == i(5));
  x.reset();
  CHECK(x.next_index() == i(1));
}

TEST_CASE("a reset keeps a probe position above the match index") {
  auto x = caught_up(10);
  x.sent(i(20), 100, t0);
  x.sent(i(30), 100, t0);
  x.refused(i(19), i(15));
  x.sent(i(30), 100, t0);
  x.reset();
  CHECK(x.match_index() == i(9));
  CHECK(x.next_index() == i(15));
}

TEST_CASE("a follower that needs a snapshot gets no entries") {
  auto x = caught_up(10);
  x.sent(i(20), 100, t0);
  x.needs_snapshot();
  CHECK(x.state() == snapshot);
  CHECK(!x.may_send(0, settings{}));
  CHECK(x.inflight_messages() == 0);
  x.reset();
  x.refused(i(19), i(3));
  CHECK(x.state() == snapshot);
  // It has installed a snapshot and acknowledges it.
  CHECK(x.acknowledged(i(500), t0));
  CHECK(x.state() == replicate);
  CHECK(x.next_index() == i(501));
}

TEST_CASE(
  "every answer counts as a sign of life, and its time never goes back") {
  auto x = caught_up(10);
  x.heard(t0 + 5s);
  CHECK(x.last_heard() == t0 + 5s);
  x.acknowledged(i(3), t0 + 6s);
  CHECK(x.last_heard() == t0 + 6s);
  x.heard(t0 + 4s);
  CHECK(x.last_heard() == t0 + 6s);
}

TEST_CASE("sending entries out of order stops the process") {
  CHECK(dies([] { progress x{i(0), t0}; }));
  progress x{i(8), t0};
  CHECK(dies([&] { x.sent(i(7), 0, t0); }));
  x.sent(i(9), 10, t0);
  CHECK(dies([&] { x.sent(i(9), 10, t0); }));
}
