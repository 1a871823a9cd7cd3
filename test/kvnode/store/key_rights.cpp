#include "kvnode/store/key_rights.hpp"

#include <doctest/doctest.h>

#include <algorithm>

using namespace kvnode;

TEST_CASE("ranges cover another one if each of its keys is in one of them") {
  using namespace std::string_view_literals;
  constexpr std::array bounds{"\0"sv, "a"sv, "a\0"sv, "b"sv, "c"sv};
  std::vector<std::string> keys;
  std::vector<key_range> ranges;
  for (auto x : bounds) {
    keys.insert(keys.end(), {std::string{x}, std::string{x} + '\0'});
    ranges.push_back({x});
    // Also those that have no keys.
    for (auto end : bounds)
      ranges.push_back({x, end});
  }
  auto covers_rightly = [&](const std::vector<key_range>& granted) {
    auto merged = without_overlaps(granted);
    auto has = [&](std::string_view key) {
      return std::ranges::any_of(granted,
                                 [&](auto x) { return x.contains(key); });
    };
    return !merged.empty()
           && std::ranges::all_of(ranges, [&](key_range wanted) {
                auto expected = has(wanted.key)
                                && std::ranges::all_of(keys, [&](auto& x) {
                                     return !wanted.contains(x) || has(x);
                                   });
                return covers({merged, {}}, wanted, false) == expected
                       && covers({{}, merged}, wanted, true) == expected
                       && !covers({merged, {}}, wanted, true)
                       && !covers({{}, merged}, wanted, false);
              });
  };
  for (auto first : ranges)
    for (auto second : ranges)
      for (auto third : ranges)
        REQUIRE(covers_rightly({first, second, third}));
}

TEST_CASE("ranges that overlap or touch become one") {
  auto merged
    = without_overlaps({{"c", "e"}, {"b"}, {"x"}, {"a", "c"}, {"d", "f"}});
  REQUIRE(merged.size() == 2);
  CHECK(merged[0].key == "a");
  CHECK(merged[0].end == "f");
}
