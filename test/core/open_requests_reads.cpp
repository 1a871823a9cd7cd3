#include "core/open_requests_fixture.hpp"

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;

// -- queries ------------------------------------------------------------------

TEST_CASE("a query is answered once its read index is applied, §6.4") {
  requests_fixture x;
  CHECK(x.query(1, "get") == errc::none);
  CHECK(x.query(2, "get it") == errc::none);
  auto attempt = x.open.request_read_index();
  CHECK(attempt);
  CHECK(!x.open.request_read_index());
  CHECK(x.awaits_read_index());
  CHECK(x.confirm(attempt, index_t{4}).empty());
  CHECK(!x.awaits_read_index());
  x.apply({at(3, 2)});
  CHECK(x.ready.empty());
  x.apply({at(4, 2)});
  REQUIRE(x.ready.size() == 2);
  CHECK(as_text(x.ready[0].payload) == "get");
  CHECK(as_text(x.ready[1].payload) == "get it");
  for (size_t i = 0; i < 2; ++i) {
    auto end = x.answered(x.ready[i].id);
    REQUIRE(end.has_value());
    CHECK(ending_of(*end) == ending{i + 1, errc::none, {}, ""});
    CHECK(!x.answered(x.ready[i].id));
  }
  CHECK(x.open.size() == 0);
}

TEST_CASE("a query is ready at once if its read index is already applied") {
  requests_fixture x;
  x.apply({at(4, 2)});
  x.query(1);
  auto ready = x.confirm(x.open.request_read_index(), index_t{4});
  CHECK(ready.size() == 1);
}

TEST_CASE(
  "a barrier ends without the state machine, once its index is applied") {
  requests_fixture x;
  x.query(1);
  CHECK(x.add(open_kind::barrier, 2) == errc::none);
  CHECK(x.confirm(x.open.request_read_index(), index_t{4}).empty());
  CHECK(x.ended().empty());
  CHECK(x.apply({at(4, 2)}) == endings{{2, errc::none, at(4, 0), ""}});
  CHECK(x.ready.size() == 1);
}

TEST_CASE("a late answer to an earlier attempt confirms a read, §6.4") {
  // On a slow link each answer arrives after the request was repeated.
  requests_fixture x;
  x.query(1);
  auto first = x.open.request_read_index();
  SUBCASE("repeated after the role ended") {
    x.open.role_ended();
  }
  SUBCASE("repeated after a time") {
    x.expire(500ms);
  }
  CHECK(!x.awaits_read_index());
  CHECK(x.open.has_waiting_queries());
  auto second = x.open.request_read_index();
  CHECK(second > first);
  x.apply({at(4, 2)});
  CHECK(x.confirm(first, index_t{4}).size() == 1);
  CHECK(!x.awaits_read_index());
  CHECK(x.confirm(second, index_t{4}).empty());
}

TEST_CASE(
  "a read index confirms only reads that arrived before it was requested") {
  requests_fixture x;
  x.query(1);
  auto first = x.open.request_read_index();
  x.query(2);
  x.expire(500ms);
  auto second = x.open.request_read_index();
  x.query(3);
  x.apply({at(4, 2)});
  auto ready = x.confirm(first, index_t{3});
  REQUIRE(ready.size() == 1);
  CHECK(x.answered(ready[0].id)->client == 1);
  CHECK(x.awaits_read_index());
  // The answer to the newest attempt confirms all earlier reads.
  x.query(4);
  auto third = x.open.request_read_index();
  CHECK(x.confirm(third, index_t{4}).size() == 3);
  CHECK(x.confirm(second, index_t{4}).empty());
}

TEST_CASE(
  "a refused read is requested again, unless a newer attempt is under way") {
  requests_fixture x;
  x.query(1);
  auto first = x.open.request_read_index();
  x.expire(500ms);
  auto second = x.open.request_read_index();
  x.open.read_confirmed(first, errc::no_leader, {});
  CHECK(x.awaits_read_index());
  CHECK(!x.open.request_read_index());
  x.open.read_confirmed(second, errc::no_leader, {});
  CHECK(x.open.has_waiting_queries());
  x.open.leader_is({other, term_t{2}});
  CHECK(x.open.request_read_index() > second);
}

TEST_CASE("no read index is requested for reads that have timed out") {
  requests_fixture x;
  x.query(1);
  x.open.request_read_index();
  x.expire(5s);
  x.open.role_ended();
  CHECK(!x.open.has_waiting_queries());
  CHECK(!x.open.request_read_index());
}

TEST_CASE("a read keeps its read index when the role ends") {
  requests_fixture x;
  x.query(1);
  x.confirm(x.open.request_read_index(), index_t{4});
  x.open.role_ended();
  CHECK(!x.open.has_waiting_queries());
  x.apply({at(4, 2)});
  CHECK(x.ready.size() == 1);
}

TEST_CASE("a query that times out lacks a leader only until it is confirmed") {
  requests_fixture x;
  auto expected = errc::no_leader;
  auto gets_entries = true;
  x.query(1);
  SUBCASE("waiting for a leader") {
    // nop
  }
  SUBCASE("waiting for a read index") {
    x.open.request_read_index();
  }
  SUBCASE("waiting for its index to be applied") {
    x.confirm(x.open.request_read_index(), index_t{4});
    expected = errc::overloaded;
  }
  SUBCASE("waiting for entries that do not come") {
    x.confirm(x.open.request_read_index(), index_t{4});
    gets_entries = false;
  }
  SUBCASE("waiting for the state machine") {
    x.apply({at(4, 2)});
    auto ready = x.confirm(x.open.request_read_index(), index_t{4});
    REQUIRE(ready.size() == 1);
    CHECK(x.expire(5s) == endings{{1, errc::overloaded, {}, ""}});
    CHECK(x.open.busy_for(t0 + 6s) == 6s);
    CHECK(!x.answered(ready[0].id));
    CHECK(x.open.busy_for(t0 + 6s) == 0s);
    return;
  }
  CHECK(x.expire(5s, gets_entries) == endings{{1, expected, {}, ""}});
  CHECK(x.open.size() == 0);
}

TEST_CASE("a local query waits only for the state machine") {
  requests_fixture x;
  auto id = x.local_query(1);
  CHECK(id);
  CHECK(!x.open.has_waiting_queries());
  x.open.role_ended();
  auto end = x.answered(id);
  REQUIRE(end.has_value());
  CHECK(ending_of(*end) == ending{1, errc::none, {}, ""});
}
