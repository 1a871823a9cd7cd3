#include "caf/raft/support/countdown.hpp"

#include <doctest/doctest.h>

#include <thread>

using namespace caf::raft;
using namespace std::chrono_literals;

TEST_CASE("a countdown ends with the last report") {
  countdown left{2};
  left.report();
  CHECK_FALSE(left.wait_for(0ms));
  std::thread other{[&] { left.report(); }};
  CHECK(left.wait_until(std::chrono::steady_clock::time_point::max()));
  other.join();
  CHECK(left.wait_for(0ms));
}

TEST_CASE("a countdown ignores reports that it does not expect") {
  countdown left;
  CHECK(left.wait_for(0ms));
  left.report();
  left.expect_another();
  CHECK_FALSE(left.wait_for(0ms));
  left.report();
  CHECK(left.wait_for(0ms));
}
