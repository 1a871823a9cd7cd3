#include "caf/raft/core/requests/remote_requests.hpp"

#include "core/fixture.hpp"

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;

namespace {

/// What a member tells of its group.
remote_answer view(uint64_t term, uint64_t leader, bool leads) {
  remote_answer result;
  result.term = term;
  result.leader = leader;
  result.leads = leads;
  return result;
}

struct order {
  std::string to;
  remote_request content;
};

/// Members "a", which leads term 2, and "b", which follows it.
struct two_members {
  two_members() {
    probe(t0);
  }

  void probe(time_point now) {
    all.seen("a", view(2, 1, true), now);
    all.seen("b", view(2, 1, false), now);
  }

  /// @returns Its client.
  size_t add(remote_kind kind) {
    all.add(++clients, {.kind = kind, .payload = to_bytes("x")}, t0 + 5s);
    return clients;
  }

  /// @returns The client whose request this answer ends; zero if there is none.
  size_t answer(const order& to, errc code, time_point now) {
    all.answered({.id = to.content.id, .code = code}, now);
    auto found = all.take_ended();
    REQUIRE(found.size() <= 1);
    CHECK((found.empty() || found[0].code == code));
    return found.empty() ? 0 : found[0].client;
  }

  /// Takes the only request that can be sent.
  order take(time_point now = t0) {
    auto found = all.take(now);
    REQUIRE(found.all.size() == 1);
    return {found.to, found.all[0]};
  }

  remote_requests all;
  size_t clients = 0;
};

void check_end(remote_requests& all, size_t client, errc code) {
  auto found = all.take_ended();
  REQUIRE(found.size() == 1);
  CHECK(found[0].client == client);
  CHECK(found[0].code == code);
}

/// Returns how many requests end at that time.
size_t expire(remote_requests& all, time_point now) {
  all.expire(now);
  return all.take_ended().size();
}

} // namespace

TEST_CASE("a request goes to the leader, or to a member that follows one") {
  remote_requests all;
  all.add(1, {.kind = remote_kind::command}, t0 + 5s);
  CHECK(all.take(t0).all.empty());
  all.seen("a", view(2, 0, false), t0);
  CHECK(all.take(t0).all.empty());
  SUBCASE("a follower") {
    all.seen("b", view(2, 3, false), t0);
    CHECK(all.take(t0).to == "b");
  }
  SUBCASE("the leader") {
    all.seen("b", view(2, 3, false), t0);
    all.seen("c", view(2, 3, true), t0);
    CHECK(all.take(t0).to == "c");
  }
  SUBCASE("a leader of an older term does not know that it is none") {
    all.seen("b", view(3, 3, false), t0);
    all.seen("c", view(2, 4, true), t0);
    CHECK(all.take(t0).to == "b");
  }
  CHECK(all.take(t0).all.empty());
}

TEST_CASE("a request that was certainly not done is sent again") {
  for (auto kind : {remote_kind::command, remote_kind::query})
    for (auto code : {errc::no_leader, errc::overloaded, errc::removed}) {
      two_members it;
      auto id = it.add(kind);
      auto first = it.take();
      CHECK_FALSE(it.answer(first, code, t0));
      // After a pause.
      CHECK(it.all.take(t0).all.empty());
      CHECK(it.all.next_deadline() == t0 + 100ms);
      CHECK(expire(it.all, t0 + 50ms) == 0);
      CHECK(it.all.next_deadline() == t0 + 100ms);
      auto second = it.take(t0 + 100ms);
      CHECK(second.content.id != first.content.id);
      // A member that has no leader is not asked again before it is seen again.
      CHECK(second.to == (code == errc::overloaded ? "a" : "b"));
      // A late answer to the first attempt says nothing.
      CHECK_FALSE(it.answer(first, errc::none, t0 + 100ms));
      CHECK(it.answer(second, errc::none, t0 + 100ms) == id);
    }
}

TEST_CASE_FIXTURE(two_members,
                  "a request that has met an overloaded member says so") {
  auto id = add(remote_kind::command);
  CHECK_FALSE(answer(take(), errc::overloaded, t0));
  // Its last attempt has too little time to tell.
  CHECK_FALSE(answer(take(t0 + 100ms), errc::no_leader, t0 + 100ms));
  all.expire(t0 + 1min);
  check_end(all, id, errc::overloaded);
}

TEST_CASE("any other answer ends a request") {
  for (auto code : {errc::none, errc::outcome_unknown, errc::rejected,
                    errc::no_space, errc::too_large}) {
    two_members it;
    auto id = it.add(remote_kind::command);
    CHECK(it.answer(it.take(), code, t0) == id);
    CHECK(expire(it.all, time_point::max()) == 0);
  }
}

TEST_CASE("if a connection breaks, a command has an unknown outcome, and a "
          "query is sent again") {
  two_members it;
  auto command = it.add(remote_kind::command);
  auto sent = it.take();
  it.add(remote_kind::query);
  it.take();
  it.all.lost("a");
  check_end(it.all, command, errc::outcome_unknown);
  CHECK_FALSE(it.answer(sent, errc::none, t0));
  auto again = it.take();
  CHECK(again.to == "b");
  CHECK(again.content.kind == remote_kind::query);
}

TEST_CASE("a command that was not sent is not done when its time is up") {
  remote_requests all;
  all.add(1, {.kind = remote_kind::command}, t0 + 1s);
  CHECK(all.next_deadline() == t0 + 1s);
  CHECK(expire(all, t0 + 999ms) == 0);
  CHECK(all.next_deadline() == t0 + 1s);
  all.expire(t0 + 1s);
  check_end(all, 1, errc::no_leader);
  CHECK(all.next_deadline() == time_point::max());
}

TEST_CASE("a command that was sent has an unknown outcome when its time is "
          "up") {
  two_members it;
  auto id = it.add(remote_kind::command);
  auto sent = it.take();
  // The member answers first, if it can.
  CHECK(timespan{sent.content.time_left} < 5s);
  CHECK(timespan{sent.content.time_left} > 4s);
  it.all.expire(t0 + 5s);
  check_end(it.all, id, errc::outcome_unknown);
}

TEST_CASE("the queries of a silent member go to another one") {
  two_members it;
  it.add(remote_kind::query);
  it.add(remote_kind::command);
  REQUIRE(it.all.take(t0).all.size() == 2);
  auto later = t0 + remote_requests::max_silence;
  it.all.seen("b", view(2, 1, false), later);
  CHECK(expire(it.all, later) == 0);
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
  CHECK(expire(x.all, t0 + 2s) == 0);
  SUBCASE("before") {
    CHECK(x.answer(first, errc::none, t0 + 3s) == id);
    x.probe(t0 + 3s);
    CHECK(x.all.take(t0 + 3s).all.empty());
  }
  SUBCASE("or after that") {
    x.probe(t0 + 2s);
    auto second = x.take(t0 + 2s);
    // An old refusal says nothing about the present attempt.
    CHECK(!x.answer(first, errc::no_leader, t0 + 3s));
    CHECK(x.all.take(t0 + 3s).all.empty());
    CHECK(x.answer(first, errc::none, t0 + 3s) == id);
    CHECK(!x.answer(second, errc::none, t0 + 3s));
  }
  CHECK(expire(x.all, t0 + 10s) == 0);
}

TEST_CASE("too many open requests are refused") {
  two_members x;
  for (size_t i = 0; i < remote_requests::max_open; ++i)
    x.add(remote_kind::query);
  check_end(x.all, x.add(remote_kind::query), errc::overloaded);
  CHECK(expire(x.all, time_point::max()) == remote_requests::max_open);
  x.add(remote_kind::query);
  CHECK(x.all.take_ended().empty());
}

TEST_CASE("a query that was too slow at a member is not sent again") {
  two_members x;
  auto id = x.add(remote_kind::query);
  auto attempt = x.take();
  SUBCASE("refused at once") {
    CHECK(!x.answer(attempt, errc::overloaded, t0 + 10ms));
  }
  SUBCASE("after most of its time") {
    CHECK(x.answer(attempt, errc::overloaded, t0 + 4s) == id);
  }
}

TEST_CASE_FIXTURE(two_members, "an operation is a write") {
  auto id = add(remote_kind::operation);
  CHECK(take().to == "a");
  all.lost("a");
  check_end(all, id, errc::outcome_unknown);
}

TEST_CASE_FIXTURE(two_members, "a member that applies nothing gets a request "
                               "only if no other one turns up") {
  auto halted = view(2, 1, true);
  halted.versions = machine_version_status{.problem = "it has thrown"};
  all.seen("a", halted, t0);
  add(remote_kind::command);
  CHECK(take().to == "b");
  all.lost("b");
  all.take_ended();
  auto client = add(remote_kind::command);
  CHECK(all.take(t0).all.empty());
  SUBCASE("one turns up") {
    all.seen("b", view(2, 1, false), t0);
    CHECK(take().to == "b");
  }
  SUBCASE("none does") {
    all.expire(t0 + 1ms);
    auto due = all.next_deadline();
    CHECK(due < t0 + 1s);
    CHECK(answer(take(due), errc::machine_failed, due) == client);
  }
}

TEST_CASE_FIXTURE(
  two_members, "a request goes to another member if its own has just halted") {
  add(remote_kind::command);
  CHECK(answer(take(), errc::machine_failed, t0) == 0);
  CHECK(take(t0 + 100ms).to == "b");
}
