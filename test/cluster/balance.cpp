#include "caf/raft/cluster/balance.hpp"

#include <doctest/doctest.h>

using namespace caf::raft;
using namespace std::chrono_literals;

namespace {

constexpr server_id two{2};
constexpr server_id three{3};
constexpr time_point start{100s};

/// Returns groups whose other voters are on nodes 2 and 3.
std::map<group_id, core::succession> leading(uint64_t count) {
  std::map<group_id, core::succession> result;
  for (uint64_t id = 1; id <= count; ++id)
    result[group_id{id}].voters = {two, three};
  return result;
}

} // namespace

TEST_CASE("a node gives groups to those that lead at least two fewer") {
  struct row {
    size_t own;
    std::map<server_id, size_t> loads;
    bool drains;
    size_t limit;
    size_t to_two;
    size_t to_three;
  };

  const std::vector<row> rows{
    {4, {{two, 3}, {three, 3}}, false, 50, 0, 0},
    {4, {{two, 3}, {three, 2}}, false, 50, 0, 1},
    // Node 2 gives as many at the same time.
    {50, {{two, 50}, {three, 0}}, false, 50, 0, 17},
    {50, {{two, 50}, {three, 0}}, false, 5, 0, 5},
    {50, {{two, 50}, {three, 0}}, false, 0, 0, 0},
    {12, {{two, 0}, {three, 0}}, false, 50, 3, 3},
    {12, {{two, 0}}, false, 50, 6, 0},
    {12, {}, false, 50, 0, 0},
    {4, {{two, 9}, {three, 9}}, true, 50, 2, 2},
    {4, {{two, 90}, {three, 9}}, true, 50, 0, 4},
    {4, {}, true, 50, 2, 2},
    {12, {{two, balance::takes_no_groups}, {three, 12}}, false, 50, 0, 0},
    {4, {{two, balance::takes_no_groups}, {three, 9}}, true, 50, 0, 4},
    {4,
     {{two, balance::takes_no_groups}, {three, balance::takes_no_groups}},
     true,
     50,
     0,
     0},
  };
  for (auto& x : rows) {
    CAPTURE(&x - rows.data());
    std::map<server_id, size_t> given;
    for (auto [group, to] : balance::plan_transfers(leading(x.own), x.loads,
                                                    x.drains, x.limit, start))
      ++given[to];
    CHECK(given[two] == x.to_two);
    CHECK(given[three] == x.to_three);
  }
}

TEST_CASE("a group moves only to its own voters, and not before its time") {
  auto led = leading(4);
  led[group_id{1}].voters = {};
  led[group_id{2}].voters = {two};
  led[group_id{3}].not_before = start + 1ns;
  auto plan = balance::plan_transfers(led, {{two, 4}, {three, 0}}, false, 50,
                                      start);
  CHECK(plan == std::map<group_id, server_id>{{group_id{4}, three}});
}
