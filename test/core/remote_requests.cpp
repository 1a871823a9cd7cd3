#include "caf/raft/core/requests/remote_requests.hpp"

#include "core/fixture.hpp"

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;

namespace {

using ended = remote_requests::ended;

/// What a member tells of its group.
remote_answer view(uint64_t term, uint64_t leader, bool leads) {
  remote_answer result;
  result.term = term;
  result.leader = leader;
  result.leads = leads;
  return result;
}

/// Members "a", which leads term 2, and "b", which follows it.
struct two_members {
  two_members() {
    look(t0);
  }

  void look(time_point now) {
    all.seen("a", view(2, 1, true), now);
    all.seen("b", view(2, 1, false), now);
  }

  request_id add(remote_kind kind) {
    return all.add(kind, to_bytes("x"), t0 + 5s);
  }

  /// Takes the only request that can be sent.
  remote_requests::order take(time_point now = t0) {
    auto found = all.take(now);
    REQUIRE(found.size() == 1);
    return found[0];
  }

  remote_requests all;
};

attempt_id attempt_of(const remote_requests::order& x) {
  return attempt_id{x.content.id};
}

void check_end(const std::vector<ended>& found, request_id id, errc code) {
  REQUIRE(found.size() == 1);
  CHECK(found[0].request == id);
  CHECK(found[0].code == code);
}

} // namespace

TEST_CASE("a request goes to the leader, or to a member that follows one") {
  remote_requests all;
  all.add(remote_kind::command, {}, t0 + 5s);
  CHECK(all.take(t0).empty());
  all.seen("a", view(2, 0, false), t0);
  CHECK(all.take(t0).empty());
  SUBCASE("a follower") {
    all.seen("b", view(2, 3, false), t0);
    CHECK(all.take(t0).at(0).to == "b");
  }
  SUBCASE("the leader") {
    all.seen("b", view(2, 3, false), t0);
    all.seen("c", view(2, 3, true), t0);
    CHECK(all.take(t0).at(0).to == "c");
  }
  SUBCASE("a leader of an older term does not know that it is none") {
    all.seen("b", view(3, 3, false), t0);
    all.seen("c", view(2, 4, true), t0);
    CHECK(all.take(t0).at(0).to == "b");
  }
  CHECK(all.take(t0).empty());
}

TEST_CASE("a request that was certainly not done is sent again") {
  for (auto kind : {remote_kind::command, remote_kind::query})
    for (auto code : {errc::no_leader, errc::overloaded, errc::removed}) {
      two_members it;
      auto id = it.add(kind);
      auto first = it.take();
      CHECK_FALSE(it.all.answered(attempt_of(first), code, t0));
      // After a pause.
      CHECK(it.all.take(t0).empty());
      CHECK(it.all.next_deadline(t0) == t0 + 100ms);
      auto second = it.take(t0 + 100ms);
      CHECK(attempt_of(second) != attempt_of(first));
      // A member that has no leader is not asked again before it is seen again.
      CHECK(second.to == (code == errc::overloaded ? "a" : "b"));
      // A late answer to the first attempt says nothing.
      CHECK_FALSE(it.all.answered(attempt_of(first), errc::none, t0 + 100ms));
      CHECK(it.all.answered(attempt_of(second), errc::none, t0 + 100ms) == id);
    }
}

TEST_CASE("any other answer ends a request") {
  for (auto code : {errc::none, errc::outcome_unknown, errc::rejected,
                    errc::no_space, errc::too_large}) {
    two_members it;
    auto id = it.add(remote_kind::command);
    CHECK(it.all.answered(attempt_of(it.take()), code, t0) == id);
    CHECK(it.all.close().empty());
  }
}

TEST_CASE("if a connection breaks, a command has an unknown outcome, and a "
          "query is sent again") {
  two_members it;
  auto command = it.add(remote_kind::command);
  auto sent = it.take();
  it.add(remote_kind::query);
  it.take();
  auto waiting = it.all.lost("a");
  check_end(waiting, command, errc::outcome_unknown);
  CHECK_FALSE(it.all.answered(attempt_of(sent), errc::none, t0));
  auto again = it.take();
  CHECK(again.to == "b");
  CHECK(again.content.kind == remote_kind::query);
}

TEST_CASE("a command that was not sent is not done when its time is up") {
  remote_requests all;
  auto id = all.add(remote_kind::command, {}, t0 + 1s);
  CHECK(all.next_deadline(t0) == t0 + 1s);
  CHECK(all.expire(t0 + 999ms).empty());
  check_end(all.expire(t0 + 1s), id, errc::no_leader);
  CHECK_FALSE(all.next_deadline(t0 + 1s));
}

TEST_CASE("a command that was sent has an unknown outcome when its time is "
          "up") {
  two_members it;
  auto id = it.add(remote_kind::command);
  auto sent = it.take();
  // The member answers first, if it can.
  CHECK(timespan{sent.content.time_left} < 5s);
  CHECK(timespan{sent.content.time_left} > 4s);
  check_end(it.all.expire(t0 + 5s), id, errc::outcome_unknown);
}

TEST_CASE("the queries of a silent member go to another one") {
  two_members it;
  it.add(remote_kind::query);
  it.add(remote_kind::command);
  REQUIRE(it.all.take(t0).size() == 2);
  auto later = t0 + remote_requests::max_silence;
  it.all.seen("b", view(2, 1, false), later);
  CHECK(it.all.expire(later).empty());
  auto again = it.take(later);
  CHECK(again.to == "b");
  CHECK(again.content.kind == remote_kind::query);
}

TEST_CASE(
  "an answer that is long on its way counts, although the query was sent "
  "again") {
  two_members x;
  auto id = x.add(remote_kind::query);
  auto first = x.take();
  CHECK(x.all.expire(t0 + 2s).empty());
  SUBCASE("before") {
    CHECK(x.all.answered(attempt_of(first), errc::none, t0 + 3s) == id);
    x.look(t0 + 3s);
    CHECK(x.all.take(t0 + 3s).empty());
  }
  SUBCASE("or after that") {
    x.look(t0 + 2s);
    auto second = x.take(t0 + 2s);
    // An old refusal says nothing about the present attempt.
    CHECK(!x.all.answered(attempt_of(first), errc::no_leader, t0 + 3s));
    CHECK(x.all.take(t0 + 3s).empty());
    CHECK(x.all.answered(attempt_of(first), errc::none, t0 + 3s) == id);
    CHECK(!x.all.answered(attempt_of(second), errc::none, t0 + 3s));
  }
  CHECK(x.all.expire(t0 + 10s).empty());
}

TEST_CASE("too many open requests are refused") {
  remote_requests all;
  for (size_t i = 0; i < remote_requests::max_open; ++i)
    REQUIRE(all.add(remote_kind::query, {}, t0 + 5s));
  CHECK_FALSE(all.add(remote_kind::query, {}, t0 + 5s));
  CHECK(all.close().size() == remote_requests::max_open);
  CHECK(all.add(remote_kind::query, {}, t0 + 5s));
}

TEST_CASE("a query that was too slow at a member is not sent again") {
  two_members x;
  auto id = x.add(remote_kind::query);
  auto attempt = attempt_of(x.take());
  SUBCASE("refused at once") {
    CHECK(!x.all.answered(attempt, errc::overloaded, t0 + 10ms));
  }
  SUBCASE("after most of its time") {
    CHECK(x.all.answered(attempt, errc::overloaded, t0 + 4s) == id);
  }
}

TEST_CASE("a feed goes past members with 0.1.0, or waits for another one") {
  two_members it;
  it.add(remote_kind::feed);
  CHECK(it.all.take(t0).empty());
  auto updated = view(2, 1, false);
  updated.takes_operations = true;
  it.all.seen("b", updated, t0);
  CHECK(it.take().to == "b");
}

TEST_CASE_FIXTURE(two_members, "only members that know operations get them") {
  auto id = add(remote_kind::operation);
  add(remote_kind::command);
  check_end(all.refuse_operations(t0), id, errc::update_pending);
  auto command = take();
  all.answered(attempt_of(command), errc::none, t0);
  auto updated = view(2, 1, true);
  updated.takes_operations = true;
  all.seen("a", updated, t0);
  id = add(remote_kind::operation);
  CHECK(all.refuse_operations(t0).empty());
  CHECK(take().to == "a");
  check_end(all.lost("a"), id, errc::outcome_unknown);
}
