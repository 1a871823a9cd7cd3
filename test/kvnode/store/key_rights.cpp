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
    for (auto end : bounds)
      if (key_range{x, end}.contains(x))
        ranges.push_back({x, end});
  }
  for (auto first = ranges.begin(); first != ranges.end(); ++first)
    for (auto second = first; second != ranges.end(); ++second)
      for (auto wanted : ranges)
        for (auto writes : {false, true}) {
          std::array<granted_range, 2> rights{
            {{*first, key_access::both}, {*second, key_access::write}}};
          auto expected = std::ranges::all_of(keys, [&](auto& x) {
            return !wanted.contains(x) || first->contains(x)
                   || (writes && second->contains(x));
          });
          CHECK(covers(rights, wanted, writes) == expected);
        }
}
