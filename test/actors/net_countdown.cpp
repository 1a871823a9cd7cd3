#include "caf/raft/net/countdown.hpp"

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

TEST_CASE("a repeated task runs again and again until it is destroyed") {
  countdown calls{3};
  repeated_task often{1us, [&] { calls.report(); }};
  CHECK(calls.wait_for(1h));
  // The destructor does not wait for the end of the pause.
  repeated_task never{1h, [] { FAIL_CHECK("was called"); }};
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
