#include "caf/raft/support/repeated_task.hpp"

#include <doctest/doctest.h>

using namespace caf::raft;
using namespace std::chrono_literals;

TEST_CASE("a repeated task runs again and again until it is destroyed") {
  countdown calls{3};
  repeated_task often{1us, [&] { calls.report(); }};
  CHECK(calls.wait_for(1h));
  // The destructor does not wait for the end of the pause.
  repeated_task never{1h, [] { FAIL_CHECK("was called"); }};
}
