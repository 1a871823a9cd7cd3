#include "caf/raft/cluster/clock_offset.hpp"

#include <doctest/doctest.h>

using namespace caf::raft;
using namespace std::chrono_literals;

TEST_CASE("only a date outside of the round trip shows a wrong clock") {
  auto offset = [](timespan asked, timespan theirs, timespan answered) {
    return clock_offset(wall_time{asked}, wall_time{theirs},
                        wall_time{answered})
      .count();
  };
  CHECK(offset(10s, 10s, 15s) == 0);
  CHECK(offset(10s, 15s, 15s) == 0);
  CHECK(offset(10s, 15'999ms, 15s) == 0);
  CHECK(offset(10s, 17s, 15s) == 2);
  CHECK(offset(10s, 7s, 15s) == -3);
  // Our own clock was set back meanwhile.
  CHECK(offset(60s, 15s, 15s) == 0);
}
