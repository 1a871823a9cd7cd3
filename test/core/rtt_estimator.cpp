#include "caf/raft/core/batch_timing.hpp"

#include "core/fixture.hpp"

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;

TEST_CASE("on a fast link a message waits for the last answer, on a slow one "
          "for a pause") {
  struct row {
    timespan took;
    std::optional<timespan> pause;
  };
  for (auto& x : {row{0us, {}}, row{100us, {}}, row{799us, {}},
                  row{800us, 250us}, row{1ms, 250us}, row{2ms, 500us},
                  row{4ms, 1ms}, row{50ms, 1ms}, row{10s, 1ms}}) {
    rtt_estimator p;
    CHECK(!p.pause());
    p.answered(x.took, t0);
    CHECK(p.pause() == x.pause);
  }
}

TEST_CASE("the fastest answer determines the estimate") {
  rtt_estimator p;
  CHECK(!p.shortest());
  p.answered(50ms, t0);
  p.answered(2ms, t0);
  p.answered(9ms, t0);
  CHECK(p.shortest() == 2ms);
  CHECK(p.pause() == 500us);
  p.answered(300us, t0);
  CHECK(!p.pause());
}

TEST_CASE("the estimate follows a slower link within two seconds, a faster one "
          "at once") {
  rtt_estimator p;
  p.answered(100us, t0);
  p.answered(50ms, t0 + 999ms);
  p.answered(50ms, t0 + 1s);
  CHECK(!p.pause());
  p.answered(50ms, t0 + 1999ms);
  CHECK(!p.pause());
  p.answered(50ms, t0 + 2s);
  CHECK(p.pause() == 1ms);
  p.answered(100us, t0 + 2s);
  CHECK(!p.pause());
}

TEST_CASE("a time without answers changes nothing") {
  rtt_estimator p;
  p.answered(2ms, t0);
  p.answered(50ms, t0 + 1h);
  CHECK(p.pause() == 500us);
}
