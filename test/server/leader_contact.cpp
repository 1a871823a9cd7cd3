// When a member reports that its leader is unreachable.

#include "caf/raft/server/role_host.hpp"

#include <doctest/doctest.h>

using namespace caf::raft;
using namespace std::chrono_literals;

TEST_CASE("an election that fails does not make the leader reachable") {
  constexpr server_id leader{1};
  constexpr auto timeout = 1s;
  time_point start{10s};
  auto now = start + 2 * timeout;
  leader_contact it;
  it.found(leader, true, start);
  REQUIRE(it.is_unreachable(now, timeout));
  it.forget();
  it.set_unheard(true);
  it.heard(now, false);
  SUBCASE("the same leader still does not hear this member") {
    it.found(leader, true, now);
    CHECK(it.is_unreachable(now, timeout));
    it.set_unheard(false);
    it.heard(now, true);
    CHECK_FALSE(it.is_unreachable(now, timeout));
  }
  SUBCASE("a new leader gets the time to hear it") {
    it.found(server_id{2}, true, now);
    CHECK_FALSE(it.is_unreachable(now, timeout));
    CHECK(it.is_unreachable(now + timeout, timeout));
  }
}
