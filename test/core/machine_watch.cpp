#include "caf/raft/core/machine_watch.hpp"

#include "core/fixture.hpp"

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;

TEST_CASE("a machine is stuck when work has waited for it without progress") {
  machine_watch x{100ms};
  CHECK(!x.look(false, 5, t0));
  CHECK(x.next_look() == time_point::max());
  // Its time begins when there is work, and again with each step.
  CHECK(!x.look(true, 5, t0 + 1h));
  CHECK(!x.look(true, 6, t0 + 1h + 9s));
  CHECK(!x.look(true, 6, t0 + 1h + 18s));
  CHECK(x.next_look() == t0 + 1h + 19s);
  CHECK(x.look(true, 6, t0 + 1h + 19s));
  CHECK(x.is_stuck());
  CHECK(x.next_look() == time_point::max());
  CHECK(x.look(true, 7, t0 + 2h));
  CHECK(!x.is_stuck());
}
