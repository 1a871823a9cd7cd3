// Keeps the targets of scripts/fuzz working, without a fuzzer.

#include "kvnode/fuzz/fuzz_targets.hpp"

#include <doctest/doctest.h>

#include <random>
#include <string>

TEST_CASE("each parser accepts its samples, and survives changes to them") {
  std::mt19937 rng{1};
  for (auto& target : kvnode::testing::fuzz_targets()) {
    CAPTURE(target.name);
    for (auto& sample : target.samples) {
      CHECK_MESSAGE(target.take(sample), sample);
      for (auto i = 0; i < 200; ++i) {
        auto input = sample;
        input[rng() % input.size()] = static_cast<char>(rng());
        input.erase(rng() % input.size(), rng() % 2);
        CHECK_NOTHROW(target.take(input));
      }
    }
  }
}
