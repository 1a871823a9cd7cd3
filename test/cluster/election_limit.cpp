#include "caf/raft/cluster/election_limit.hpp"

#include <doctest/doctest.h>

#include <string>

using namespace caf::raft;
using namespace std::chrono_literals;

namespace {

constexpr time_point start{100s};

/// Returns the limit of the last of so many groups that start together.
election_limit last_of(size_t groups) {
  election_limit result;
  for (size_t i = 0; i < groups; ++i)
    result = result.for_next_group(start);
  return result;
}

} // namespace

TEST_CASE("groups that start together get their turns one after the other") {
  struct row {
    size_t position;
    bool is_one_of_many;
    timespan until_turn;
  };
  for (auto x : {row{1, false, 0s}, row{64, false, 0s}, row{65, true, 0s},
                 row{66, true, 600us}, row{1065, true, 600ms}}) {
    CAPTURE(x.position);
    auto limit = last_of(x.position);
    CHECK(limit.is_one_of_many() == x.is_one_of_many);
    CHECK(limit.until_turn(start).count() == x.until_turn.count());
    CHECK(limit.until_turn(start + 1s).count() == 0);
  }
}

TEST_CASE("a group that starts after all turns does not wait") {
  auto later = start + 1s;
  CHECK(last_of(1000).for_next_group(later).until_turn(later).count() == 0);
}

TEST_CASE(
  "an election waits while its timer is late or the node holds enough") {
  struct row {
    const char* name;
    size_t position;
    timespan late;
    timespan postponed;
    size_t others;
    bool waits;
  };
  for (auto x : {
         row{"in time", 65, 0ms, 0s, 0, false},
         row{"a little late", 65, 15ms, 0s, 0, false},
         row{"late", 65, 16ms, 0s, 0, true},
         row{"late, but postponed for long", 65, 115ms, 6400ms, 0, false},
         row{"too late even then", 65, 116ms, 6400ms, 0, true},
         row{"room for one more", 65, 0ms, 0s, 127, false},
         row{"no room", 65, 0ms, 0s, 128, true},
         row{"no room, however long it has waited", 65, 0ms, 1h, 128, true},
         row{"one of the first groups", 64, 1s, 0s, 1000, false},
       }) {
    INFO(std::string{x.name});
    auto later = last_of(x.position)
                   .postpone({start, x.postponed}, start + x.late, x.others, 1s,
                             7);
    CHECK(later.has_value() == x.waits);
  }
}

TEST_CASE("the longer an election has waited, the longer it may wait again") {
  struct row {
    timespan postponed;
    timespan draw;
    timespan pause;
  };
  for (auto x : {row{0s, 300ms, 300ms}, row{0s, 2300ms, 300ms},
                 row{2s, 2300ms, 2300ms}, row{2s, 3s, 0s}}) {
    CAPTURE(x.draw.count());
    auto now = start + 1s;
    auto later = last_of(65).postpone({start, x.postponed}, now, 0, 1s,
                                      x.draw.count());
    REQUIRE(later.has_value());
    CHECK((later->due - now).count() == x.pause.count());
    CHECK(later->postponed.count() == (x.postponed + 1s + x.pause).count());
  }
}
