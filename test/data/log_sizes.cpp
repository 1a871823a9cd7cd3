#include "caf/raft/data/log_sizes.hpp"

#include <doctest/doctest.h>

#include <array>
#include <numeric>
#include <random>

using namespace caf::raft;

TEST_CASE("large entries are known exactly, and so are equal ones") {
  log_sizes x;
  CHECK(x.bytes_between(index_t{}, index_t{9}) == 0);
  for (uint64_t i = 11; i <= 3010; ++i)
    x.add(index_t{i}, i == 2000 ? 1'000'000 : 100);
  CHECK(x.bytes_between(index_t{}, index_t{15}) == 500);
  CHECK(x.bytes_between(index_t{1998}, index_t{2000}) == 1'000'100);
  CHECK(x.bytes_between(index_t{2000}, index_t{9999}) == 101'000);
  CHECK(x.entries_within(999'999, index_t{2005}) == 5);
  CHECK(x.entries_within(1'000'699, index_t{2005}) == 7);
  CHECK(x.entries_within(99, index_t{2005}) == 0);
  // Those before the first one count as empty.
  CHECK(x.entries_within(500, index_t{15}) == 15);
}

TEST_CASE("after any changes, the size of a part is nearly right") {
  constexpr std::array<uint64_t, 4> limits{100, 5000, 100'000, 10'000'000};
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    std::mt19937_64 rng{seed};
    log_sizes x;
    // By index.
    std::vector<uint64_t> sizes{0};
    uint64_t base = 0;
    auto place = [&](uint64_t from) {
      return from + rng() % (sizes.size() - from);
    };
    for (auto step = 0; step < 3000; ++step) {
      if (auto what = rng() % 200; what == 0) {
        base = place(base);
        x.remove_up_to(index_t{base});
      } else if (what == 1) {
        sizes.resize(place(base) + 1);
        x.remove_from(index_t{sizes.size()});
      } else {
        sizes.push_back(rng() % limits[what % 4]);
        x.add(index_t{sizes.size() - 1}, sizes.back());
      }
      auto first = place(base);
      auto last = place(first);
      auto real = std::accumulate(&sizes[first] + 1, &sizes[last] + 1,
                                  uint64_t{0});
      auto said = x.bytes_between(index_t{first}, index_t{last});
      REQUIRE(std::max(real, said) - std::min(real, said)
              < 2 * log_sizes::run_bytes);
      REQUIRE(x.entries_within(said, index_t{last}) >= last - first);
      REQUIRE(x.bytes_between(index_t{}, index_t{base}) == 0);
    }
  }
}
