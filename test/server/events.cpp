#include "fixtures/server_fixture.hpp"

using namespace caf::raft;
using namespace net;

TEST_CASE(
  "a subscriber is told that no leader is known when the member stops") {
  server_fixture it;
  collector<group_event> subscriber{it.sys.system()};
  collector<stopped> end{it.sys.system()};
  it.begin();
  auto leads = false;
  SUBCASE("the member led") {
    it.lead();
    leads = true;
  }
  SUBCASE("another member led") {
    it.follow(2, 1);
  }
  it.tell(it.server, subscribe{subscriber.as<subscriber_actor>()});
  auto told = subscriber.take<group_event>();
  REQUIRE_FALSE(told.empty());
  CHECK((told[0].role == role_name::leader) == leads);
  CHECK(told[0].leader);
  it.tell(it.server, stop_group{1s, end.as<stop_listener>()});
  it.run_for(2s);
  REQUIRE(end.take<stopped>().size() == 1);
  told = subscriber.take<group_event>();
  REQUIRE_FALSE(told.empty());
  CHECK(told.back().role == role_name::follower);
  CHECK_FALSE(told.back().leader);
}

TEST_CASE("everyone who asks a member to stop is told when it has stopped") {
  server_fixture it;
  collector<stopped> first{it.sys.system()};
  collector<stopped> second{it.sys.system()};
  it.begin();
  it.follow(2, 1);
  it.tell(it.server, stop_group{6s, first.as<stop_listener>()});
  it.tell(it.server, stop_group{10ms, second.as<stop_listener>()});
  CHECK(second.take<stopped>().empty());
  // The shorter time limit counts.
  it.run_for(10ms);
  CHECK(first.take<stopped>().size() == 1);
  CHECK(second.take<stopped>().size() == 1);
}
