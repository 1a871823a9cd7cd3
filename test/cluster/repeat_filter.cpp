#include "caf/raft/cluster/repeat_filter.hpp"

#include <doctest/doctest.h>

#include <chrono>

using namespace caf::raft;
using namespace std::chrono_literals;

namespace {

constexpr time_point start{1s};

} // namespace

TEST_CASE("a repeated line passes once a minute") {
  repeat_filter filter;
  CHECK(filter.passes("a", "x", start));
  CHECK_FALSE(filter.passes("a", "x", start + 1s));
  CHECK_FALSE(filter.passes("a", "x", start + 59s));
  CHECK(filter.passes("a", "x", start + 60s));
  CHECK_FALSE(filter.passes("a", "x", start + 61s));
}

TEST_CASE("a different line, or a line about another subject, passes") {
  repeat_filter filter;
  CHECK(filter.passes("a", "x", start));
  CHECK(filter.passes("a", "y", start));
  CHECK(filter.passes("a", "x", start));
  CHECK(filter.passes("b", "x", start));
}

TEST_CASE("alternating lines about one subject are limited") {
  repeat_filter filter;
  int passed = 0;
  for (int i = 0; i < 6000; ++i)
    passed += filter.passes("a", i % 2 == 0 ? "up" : "down", start + i * 10ms);
  // This is one minute.
  CHECK(passed == 6 + 5);
}

TEST_CASE("the filter remembers a limited number of subjects") {
  repeat_filter filter;
  for (int i = 0; i < 5000; ++i)
    CHECK(filter.passes(std::to_string(i), "x", start));
  CHECK_FALSE(filter.passes("4999", "x", start));
}
