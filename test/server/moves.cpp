#include "fixtures/server_fixture.hpp"

#include <string>
#include <vector>

using namespace caf::raft;
using namespace net;

namespace {

/// A follower of member 2.
struct moves_fixture : server_fixture {
  moves_fixture() {
    begin();
    follow(2, 1);
  }

  /// Member 3 says hello from this address. Empty: it has closed the connection.
  void announce(const std::string& address) {
    tell(server, member_seen{member_of(3), address});
  }

  /// A configuration with this address of member 3 is committed.
  void commit_address(const std::string& address, uint64_t index) {
    auto next = std::make_shared<configuration>(*initial_of_three());
    next->members[2].address = address;
    placed_configuration committed{index_t{index}, next};
    tell(server, members_known{committed, committed, {}});
  }

  /// Lets time pass while the leader is alive.
  /// @returns What the leader was asked to change meanwhile.
  std::vector<change> asked_within(timespan duration) {
    std::vector<change> result;
    constexpr auto step = 50ms;
    for (timespan passed{}; passed <= duration; passed += step) {
      for (auto& x : sent<request_change>(2))
        result.push_back(x.what);
      run_for(step);
      follow_on();
    }
    return result;
  }

  void follow_on() {
    heartbeat next;
    next.from = member_of(2);
    next.term = term;
    arrive(next);
  }

  term_t term{1};
};

change to(const std::string& address, uint64_t index) {
  return {
    change_kind::address, {{server_id{3}, address}}, index_t{index}, false};
}

} // namespace

TEST_CASE("the leader is told where a member has moved until it has changed "
          "the configuration") {
  moves_fixture it;
  auto timeout = settings{}.election_timeout;
  it.announce("new:3");
  CHECK(it.asked_within(timeout / 2) == std::vector{to("new:3", 0)});
  CHECK(it.asked_within(timeout) == std::vector{to("new:3", 0)});
  it.commit_address("new:3", 5);
  CHECK(it.asked_within(3 * timeout).empty());
}

TEST_CASE("the leader is not told of a member that is where it was, or gone") {
  moves_fixture it;
  SUBCASE("at its old address") {
    it.announce(initial_of_three()->members[2].address);
  }
  SUBCASE("gone before there is a leader") {
    it.arrive(shutdown_notice{member_of(2), term_t{1}});
    it.announce("new:3");
    it.announce("");
    it.term = term_t{2};
  }
  SUBCASE("with another directory") {
    it.tell(it.server, member_seen{{server_id{3}, incarnation_t{77}}, "new:3"});
  }
  CHECK(it.asked_within(5s).empty());
}

TEST_CASE("a member that may have moved again is not reported at once") {
  moves_fixture it;
  it.announce("new:3");
  it.asked_within(0s);
  it.commit_address("newer:3", 5);
  CHECK(it.asked_within(9s).empty());
  SUBCASE("it is still connected") {
    CHECK(it.asked_within(2s).at(0) == to("new:3", 5));
  }
  SUBCASE("its connection was lost") {
    it.announce("");
    CHECK(it.asked_within(5s).empty());
  }
}

TEST_CASE("a member that has moved back is reported after a restart") {
  moves_fixture it;
  auto first = initial_of_three()->members[2].address;
  auto moved = std::make_shared<configuration>(*initial_of_three());
  moved->members[2].address = "new:3";
  // The log has the move, but this process does not know yet that it is committed.
  it.tell(it.server,
          members_known{{index_t{5}, moved}, {{}, initial_of_three()}, {}});
  it.announce(first);
  CHECK(it.asked_within(1s).empty());
  it.commit_address("new:3", 5);
  CHECK(it.asked_within(100ms) == std::vector{to(first, 5)});
}

TEST_CASE("a leader records the addresses that it heard before it led") {
  moves_fixture it;
  it.announce("new:3");
  it.lead();
  it.store_all();
  it.run_for(100ms);
  auto last = it.sent<heartbeat>(2).back();
  it.node.take<configuration_known>();
  it.arrive(append_result{member_of(2), last.term, last.tenure, true,
                          index_t{1}, entry_id{}});
  it.run_for(1s);
  auto known = it.node.take<configuration_known>();
  REQUIRE(!known.empty());
  CHECK(known.back().newest.value->members[2].address == "new:3");
}
