#include "caf/raft/cluster/address_rotation.hpp"

#include "core/fixture.hpp"

#include <chrono>

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;
using namespace std::chrono_literals;

namespace {

/// Attempts that all fail, each after `duration` or when it must end.
/// @returns The addresses until the first pause.
std::string tried_in(address_rotation& x, time_point& now, timespan duration) {
  std::string result;
  auto goes_on = true;
  while (goes_on) {
    result += x.current();
    auto end = x.begin(now);
    now = std::min(now + duration, end.value_or(now + duration));
    goes_on = x.on_failure(now);
  }
  return result;
}

} // namespace

TEST_CASE("all addresses are tried in turn, and then the first one again") {
  address_rotation x{{"a", "b", "c"}, 2s};
  time_point now{1h};
  CHECK(tried_in(x, now, 1ms) == "abc");
  CHECK(tried_in(x, now, 1ms) == "abc");
  CHECK(x.current() == "a");
}

TEST_CASE("the address that answered last is the first one") {
  address_rotation x{{"a", "b", "c"}, 2s};
  time_point now{1h};
  x.begin(now);
  CHECK(x.on_failure(now));
  x.begin(now);
  x.on_answer();
  CHECK(x.current() == "b");
  CHECK(tried_in(x, now, 1ms) == "bca");
}

TEST_CASE("between others that do not respond, the first one is tried again") {
  address_rotation x{{"a", "b", "c", "d"}, 2s};
  time_point now{1h};
  auto start = now;
  CHECK(tried_in(x, now, 2s) == "abacad");
  // Each of the others gets the second that is left after an attempt at "a".
  CHECK(now - start == 9s);
}

TEST_CASE("another address gets a second even if the first one took long") {
  address_rotation x{{"a", "b"}, 2s};
  time_point now{1h};
  x.begin(now);
  now += 10s;
  CHECK(x.on_failure(now));
  CHECK(x.begin(now) == now + 1s);
}
