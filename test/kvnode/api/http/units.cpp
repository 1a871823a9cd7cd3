#include "kvnode/units.hpp"

#include <doctest/doctest.h>

#include <chrono>
#include <cstdint>
#include <utility>

using namespace kvnode;
using namespace std::chrono_literals;
using std::chrono::milliseconds;

TEST_CASE("a time has one or more numbers, each with a unit") {
  std::pair<const char*, milliseconds> table[]
    = {{"0", 0ms},      {"24", 24ms},   {"500ms", 500ms}, {"1.5s", 1500ms},
       {"10m", 10min},  {"5min", 5min}, {"1h30m", 90min}, {"0.25h", 15min},
       {"7d", 7 * 24h}, {"2 s", 2s},    {"5m0s", 5min}};
  for (auto& x : table) {
    CAPTURE(x.first);
    CHECK(parse_time(x.first) == x.second);
    CHECK(parse_time(time_with_unit(x.second)) == x.second);
  }
  CHECK(parse_time("24", 1s) == 24s);
  CHECK(time_with_unit(90s) == "90s");
  CHECK(time_with_unit(48h) == "2d");
}

TEST_CASE("anything else is no time") {
  for (auto* x : {"", "s", "-1s", "1.5", "1.s", ".5s", "1,5s", "1h30", "1M",
                  "1w", "0.5ms", "1.0001s", "1e3", "1s ", "999999999999d",
                  "18446744073709551615", "100000000d100000000d"}) {
    CAPTURE(x);
    CHECK(!parse_time(x));
  }
}

TEST_CASE("a size counts in powers of two, unless its unit is like kB") {
  std::pair<const char*, uint64_t> table[] = {{"7", 7},
                                              {"7B", 7},
                                              {"64MiB", 64 << 20},
                                              {"64Mi", 64 << 20},
                                              {"64m", 64 << 20},
                                              {"1.5G", 3ULL << 29},
                                              {"2 gib", 2ULL << 30},
                                              {"2GB", 2'000'000'000},
                                              {"0.1K", 102}};
  for (auto& x : table) {
    CAPTURE(x.first);
    CHECK(parse_size(x.first) == x.second);
    CHECK(parse_size(size_with_unit(x.second)) == x.second);
  }
  CHECK(size_with_unit(3ULL << 29) == "1536MiB");
  for (auto* x : {"", "G", "-1", "1.5", "1X", "1G1M", "9PiB"}) {
    CAPTURE(x);
    CHECK(!parse_size(x));
  }
}
