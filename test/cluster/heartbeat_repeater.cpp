#include "caf/raft/cluster/heartbeat_repeater.hpp"

#include "core/fixture.hpp"

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;

namespace {

constexpr auto interval = heartbeat_repeater::interval;

envelope beat(uint64_t group, uint64_t round) {
  return {group_id{group}, heartbeat{member_sender(2), term_t{1}, tenure_id{1},
                                     round_t{round}, index_t{}}};
}

/// The rounds of these heartbeats.
std::vector<uint64_t> rounds(const std::vector<envelope>& xs) {
  std::vector<uint64_t> result;
  for (auto& x : xs)
    result.push_back(std::get<heartbeat>(x.body).round.value);
  return result;
}

using numbers = std::vector<uint64_t>;

} // namespace

TEST_CASE("while a large message arrives, the last heartbeat of each group is "
          "repeated") {
  heartbeat_repeater x;
  x.on_message(beat(1, 6));
  x.on_message(beat(2, 3));
  x.on_message(beat(1, 7));
  CHECK(x.on_partial_message(t0).empty());
  CHECK(x.on_partial_message(t0 + interval - 1ns).empty());
  CHECK(rounds(x.on_partial_message(t0 + interval)) == numbers{7, 3});
  CHECK(x.on_partial_message(t0 + interval).empty());
  CHECK(rounds(x.on_partial_message(t0 + 2 * interval)) == numbers{7, 3});
}

TEST_CASE("the heartbeats of many groups are repeated in turn") {
  heartbeat_repeater x;
  constexpr auto all = heartbeat_repeater::max_at_once + 1;
  for (uint64_t i = 1; i <= all; ++i)
    x.on_message(beat(i, i));
  x.on_partial_message(t0);
  auto first = rounds(x.on_partial_message(t0 + interval));
  REQUIRE(first.size() == heartbeat_repeater::max_at_once);
  CHECK(first.front() == 1);
  auto second = rounds(x.on_partial_message(t0 + 2 * interval));
  REQUIRE(second.size() == heartbeat_repeater::max_at_once);
  CHECK(second[0] == all);
  CHECK(second[1] == 1);
}

TEST_CASE("messages that arrive quickly cause no repetition") {
  heartbeat_repeater x;
  x.on_message(beat(1, 1));
  for (auto i = 0; i < 10; ++i) {
    CHECK(x.on_partial_message(t0 + i * interval).empty());
    x.on_message({group_id{1}, append_entries{}});
  }
}

TEST_CASE(
  "no heartbeat is repeated for a member that campaigns or shuts down") {
  for (const message& last :
       {message{request_vote{}}, message{shutdown_notice{}}}) {
    heartbeat_repeater x;
    x.on_message(beat(1, 1));
    x.on_message(beat(2, 2));
    x.on_message({group_id{1}, last});
    x.on_partial_message(t0);
    CHECK(rounds(x.on_partial_message(t0 + 1s)) == numbers{2});
  }
}

TEST_CASE("a vote counts where there is no answer to a heartbeat yet") {
  auto repeated = [](bool pre_vote, bool granted) {
    heartbeat_repeater x;
    x.on_message({group_id{1}, request_vote{}});
    x.on_message({group_id{1}, vote_result{member_sender(3), term_t{2},
                                           tenure_id{7}, pre_vote, granted}});
    x.on_partial_message(t0);
    return x.on_partial_message(t0 + interval);
  };
  auto again = repeated(false, true);
  REQUIRE(again.size() == 1);
  CHECK(std::get<heartbeat_result>(again[0].body)
        == heartbeat_result{member_sender(3), term_t{2}, tenure_id{8}, {}});
  CHECK(repeated(false, false).empty());
  CHECK(repeated(true, true).empty());
}

TEST_CASE(
  "an answer to entries counts where there is none to a heartbeat yet") {
  auto of = [](uint64_t tenure) {
    return append_result{member_sender(3),  term_t{tenure},
                         tenure_id{tenure}, true,
                         index_t{5},        {}};
  };
  auto repeated = [](heartbeat_repeater& x) {
    x.on_partial_message(t0);
    auto again = x.on_partial_message(t0 + interval);
    REQUIRE(again.size() == 1);
    return std::get<heartbeat_result>(again[0].body);
  };
  heartbeat_result first{member_sender(3), term_t{2}, tenure_id{2}, {}};
  heartbeat_repeater x;
  SUBCASE("of a connection on which nothing was said before") {
  }
  SUBCASE("of a member that led, or followed an earlier leader") {
    x.on_message(beat(1, 6));
    x.on_message({group_id{1}, of(1)});
  }
  x.on_message({group_id{1}, of(2)});
  CHECK(repeated(x) == first);
  auto later = first;
  later.round = round_t{4};
  x.on_message({group_id{1}, later});
  x.on_message({group_id{1}, of(2)});
  CHECK(repeated(x) == later);
}

TEST_CASE("a follower's last heartbeat answer is repeated while it sends a "
          "large message") {
  heartbeat_repeater x;
  x.on_message({group_id{1}, heartbeat_result{}});
  x.on_partial_message(t0);
  auto again = x.on_partial_message(t0 + interval);
  REQUIRE(again.size() == 1);
  CHECK(std::holds_alternative<heartbeat_result>(again[0].body));
}
