#include "kvnode/process/shutdown_delay.hpp"

#include "kvnode/support/temporary_file.hpp"

#include <doctest/doctest.h>

#include <unistd.h>

#include <chrono>
#include <string>
#include <vector>

using namespace kvnode;
using namespace std::chrono_literals;

namespace {

struct meeting {
  /// How often the successor has said that it waits.
  int reports = 0;
  bool successor_waits = false;
  bool delay_goes_on = false;
};

/// Starts a successor during a delay. Whoever waits gets a signal.
meeting meet(uid_t trusted_by_predecessor, uid_t trusted_by_successor) {
  kvnode::testing::temporary_file unique{""};
  const std::vector<std::string> resources{unique.name(), unique.name() + "2"};
  meeting result;
  shutdown_delay successor{
    resources, [](auto) { return true; }, {trusted_by_successor}};
  auto has_started = false;
  auto start_successor = [&](auto) {
    result.delay_goes_on = has_started;
    if (!has_started)
      result.successor_waits
        = !successor.await_predecessors(1h, [&] { ++result.reports; });
    has_started = true;
    return result.delay_goes_on;
  };
  shutdown_delay predecessor{
    resources, start_successor, {trusted_by_predecessor}};
  predecessor.begin();
  predecessor.wait(1h);
  return result;
}

} // namespace

TEST_CASE("a successor ends the delay, and waits once for all resources") {
  auto seen = meet(geteuid(), geteuid());
  CHECK_FALSE(seen.delay_goes_on);
  CHECK(seen.successor_waits);
  CHECK(seen.reports == 1);
}

TEST_CASE("a successor that starts during the hand-over ends the delay") {
  kvnode::testing::temporary_file unique{""};
  auto has_waited = false;
  shutdown_delay predecessor{{unique.name()},
                             [&](auto) { return has_waited = true; }};
  predecessor.begin();
  shutdown_delay successor{{unique.name()}, [](auto) { return true; }};
  CHECK_FALSE(successor.await_predecessors(1h, [] {}));
  predecessor.wait(1h);
  CHECK_FALSE(has_waited);
}

TEST_CASE("another user cannot end the delay") {
  CHECK(meet(geteuid() + 1, geteuid()).delay_goes_on);
}

TEST_CASE("another user cannot delay a start") {
  auto seen = meet(geteuid(), geteuid() + 1);
  CHECK_FALSE(seen.successor_waits);
  CHECK(seen.reports == 0);
}
