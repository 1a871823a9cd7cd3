#include "caf/raft/core/lag_watch.hpp"

#include "core/fixture.hpp"

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;

TEST_CASE("a follower lags by the age of the oldest entry that it misses") {
  lag_watch x;
  x.heard(index_t{5}, index_t{5}, t0);
  CHECK((x.lag(index_t{5}, t0 + 1h) == 0s));
  x.heard(index_t{5}, index_t{5}, t0 + 1h);
  x.heard(index_t{90}, index_t{5}, t0 + 1h);
  x.heard(index_t{90}, index_t{50}, t0 + 1h + 4s);
  x.heard(index_t{99}, index_t{50}, t0 + 1h + 4s);
  CHECK((x.lag(index_t{89}, t0 + 1h + 7s) == 7s));
  CHECK((x.lag(index_t{90}, t0 + 1h + 7s) == 3s));
  CHECK((x.lag(index_t{99}, t0 + 1h + 9s) == 0s));
}

TEST_CASE("an entry counts as missing since the previous contact") {
  lag_watch x;
  auto expected = timespan{1s};
  SUBCASE("if there was none, since it is known") {
  }
  SUBCASE("with a leader") {
    x.heard(index_t{5}, index_t{5}, t0);
    expected += 1h;
  }
  SUBCASE("or since the end of its own leadership") {
    x.heard(index_t{5}, index_t{5}, t0);
    x.was_level(t0 + 59min);
    expected += 1min;
  }
  x.heard(index_t{90}, index_t{5}, t0 + 1h);
  CHECK((x.lag(index_t{5}, t0 + 1h + 1s) == expected));
}
