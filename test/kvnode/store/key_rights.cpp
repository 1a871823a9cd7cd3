#include "kvnode/store/key_rights.hpp"

#include "kvnode/store/lease_table.hpp"
#include "kvnode/store/user_table.hpp"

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
  // The last range may be that of another role.
  auto covers_rightly = [&](std::vector<key_range> granted, bool is_other) {
    auto has = [granted](std::string_view key) {
      return std::ranges::any_of(granted,
                                 [&](auto x) { return x.contains(key); });
    };
    std::vector<key_range> other;
    if (is_other) {
      other = {granted.back()};
      granted.pop_back();
    }
    auto merged = without_overlaps(granted);
    std::array<granted_keys, 2> reader{{{merged, {}}, {other, {}}}};
    std::array<granted_keys, 2> writer{{{{}, other}, {{}, merged}}};
    return !merged.empty()
           && std::ranges::all_of(ranges, [&](key_range wanted) {
                auto expected = has(wanted.key)
                                && std::ranges::all_of(keys, [&](auto& x) {
                                     return !wanted.contains(x) || has(x);
                                   });
                return covers(reader, wanted, false) == expected
                       && covers(writer, wanted, true) == expected
                       && !covers(reader, wanted, true)
                       && !covers(writer, wanted, false);
              });
  };
  for (auto first = ranges.begin(); first != ranges.end(); ++first)
    for (auto second = first; second != ranges.end(); ++second)
      for (auto third : ranges)
        for (auto is_other : {false, true})
          REQUIRE(covers_rightly({*first, *second, third}, is_other));
}

TEST_CASE("ranges that overlap or touch become one") {
  auto merged
    = without_overlaps({{"c", "e"}, {"b"}, {"x"}, {"a", "c"}, {"d", "f"}});
  REQUIRE(merged.size() == 2);
  CHECK(merged[0].key == "a");
  CHECK(merged[0].end == "f");
}

TEST_CASE("grants of different kinds add up for what both allow") {
  using op = user_change::op_t;
  constexpr std::array kinds{key_access::read, key_access::write,
                             key_access::both};
  for (auto low : kinds)
    for (auto high : kinds) {
      user_table users;
      for (user_change x :
           {user_change{op::add_user, "root"},
            {op::grant_role, "root", "root"},
            {op::enable},
            {op::add_user, "ann"},
            {op::add_role, "one"},
            {op::grant_role, "ann", "one"},
            {op::grant_range, "one", "a", "c", static_cast<uint64_t>(low)},
            {op::grant_range, "one", "b", "d", static_cast<uint64_t>(high)}})
        REQUIRE(users.apply(x, raft::index_t{1}) == store_error::none);
      request_sender ann{.user = "ann", .since = raft::index_t{1}};
      for (auto writes : {false, true}) {
        auto other = writes ? key_access::read : key_access::write;
        CHECK(users.may_use(ann, {"a", "d"}, writes)
              == (low != other && high != other));
        CHECK(users.may_use(ann, {"b", "c"}, writes)
              == (low != other || high != other));
      }
    }
}

TEST_CASE("a user may use a lease if the roles have each of its keys") {
  using op = user_change::op_t;
  user_table users;
  auto both = static_cast<uint64_t>(key_access::both);
  for (user_change x : {user_change{op::add_user, "root"},
                        {op::grant_role, "root", "root"},
                        {op::add_user, "ann"},
                        {op::add_role, "one"},
                        {op::add_role, "two"},
                        {op::grant_role, "ann", "one"},
                        {op::grant_role, "ann", "two"},
                        {op::grant_range, "one", "b", "d", both},
                        {op::grant_range, "two", "e", {}, both},
                        {op::grant_range, "one", "g", every_key.end, both},
                        {op::enable}})
    REQUIRE(users.apply(x, raft::index_t{1}) == store_error::none);
  constexpr std::string_view keys = "abcdefgh";
  constexpr std::string_view foreign = "adf";
  for (unsigned chosen = 0; chosen < 1u << keys.size(); ++chosen) {
    CAPTURE(chosen);
    lease_table leases;
    auto* lease = leases.find(leases.grant(7, {.seconds = 5}, {}, 0));
    auto expected = store_error::none;
    for (size_t i = 0; i < keys.size(); ++i) {
      if ((chosen >> i) % 2 == 0)
        continue;
      lease->keys.insert(keys.substr(i, 1));
      if (foreign.find(keys[i]) != foreign.npos)
        expected = store_error::denied;
    }
    request_sender ann{.user = "ann", .since = raft::index_t{1}};
    CHECK(users.judge(ann, renew_lease{7}, leases) == expected);
    transaction puts{.success = {put_key{"b"}, put_key{"c", "", 7}}};
    CHECK(users.judge(ann, puts, leases) == expected);
  }
}
