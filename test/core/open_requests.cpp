#include "core/open_requests_fixture.hpp"

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;

// -- commands -----------------------------------------------------------------

TEST_CASE("a command is done once the entry with its id is applied") {
  requests_fixture x;
  CHECK(x.command(7, "put") == errc::none);
  auto taken = x.to_role();
  REQUIRE(taken.size() == 1);
  CHECK(as_text(taken[0].command) == "put");
  CHECK(taken[0].time_left == 5s);
  CHECK(!x.open.has_waiting_commands());
  CHECK(!x.appended(taken[0].id, errc::none, at(4, 2)));
  CHECK(x.apply({at(3, 2)}).empty());
  CHECK(x.apply({at(4, 2)}) == endings{{7, errc::none, at(4, 2), "4@2"}});
  CHECK(x.open.size() == 0);
  CHECK(x.open.next_deadline() == time_point::max());
}

TEST_CASE("a command whose time is up is not sent, even before its timer") {
  requests_fixture x;
  x.command(1);
  x.deadline += 1s;
  x.command(2);
  x.open.time_is(t0 + 5s);
  CHECK(x.to_other().size() == 1);
  CHECK(x.ended() == endings{{1, errc::no_leader, {}, ""}});
}

TEST_CASE("the outcome of a repetition names the original entry") {
  requests_fixture x;
  x.appended_command(1, at(9, 2));
  auto ended = x.applied(
    index_t{9},
    {{.entry = at(9, 2), .answer = to_bytes("again"), .original = at(4, 1)}});
  CHECK(endings_of(ended) == endings{{1, errc::none, at(4, 1), "again"}});
}

TEST_CASE("a command whose entry was replaced fails as not done, §3.5") {
  requests_fixture x;
  x.appended_command(1, at(4, 2));
  x.appended_command(2, at(5, 2));
  x.open.role_ended();
  x.appended_command(3, at(4, 3));
  auto ended = x.apply({at(3, 2), at(4, 3), at(5, 3)});
  CHECK(ended
        == endings{{1, errc::no_leader, at(4, 2), ""},
                   {3, errc::none, at(4, 3), "4@3"},
                   {2, errc::no_leader, at(5, 2), ""}});
}

TEST_CASE("a command fails as soon as a later term is applied before it") {
  requests_fixture x;
  x.appended_command(1, at(9, 2));
  x.open.role_ended();
  x.appended_command(2, at(5, 3));
  CHECK(x.apply({at(3, 2)}).empty());
  CHECK(x.apply({at(4, 3)}) == endings{{1, errc::no_leader, at(9, 2), ""}});
  CHECK(x.apply({at(5, 3)}) == endings{{2, errc::none, at(5, 3), "5@3"}});
}

TEST_CASE("an appended command stays open when the role ends") {
  requests_fixture x;
  x.appended_command(1, at(4, 2));
  x.open.role_ended();
  CHECK(x.lose_connection(other).empty());
  CHECK(!x.open.has_waiting_commands());
  CHECK(x.apply({at(4, 2)}) == endings{{1, errc::none, at(4, 2), "4@2"}});
}

TEST_CASE("an appended command that times out has an unknown outcome") {
  requests_fixture x;
  x.appended_command(1, at(4, 2));
  CHECK(x.expire(4s).empty());
  CHECK(x.expire(5s) == endings{{1, errc::outcome_unknown, at(4, 2), ""}});
  CHECK(x.apply({at(4, 2)}).empty());
}

TEST_CASE(
  "a command whose entry is skipped by a snapshot has an unknown outcome") {
  requests_fixture x;
  x.appended_command(1, at(4, 2));
  x.appended_command(2, at(9, 2));
  CHECK(x.apply(index_t{8}, {at(8, 2)})
        == endings{{1, errc::outcome_unknown, at(4, 2), ""}});
  CHECK(x.apply({at(9, 2)}) == endings{{2, errc::none, at(9, 2), "9@2"}});
}

TEST_CASE(
  "a request that times out before it reaches a leader is certainly not done") {
  requests_fixture x;
  x.command(1);
  x.query(2);
  CHECK(x.open.next_deadline() == x.deadline);
  CHECK(x.expire(5s)
        == endings{{1, errc::no_leader, {}, ""}, {2, errc::no_leader, {}, ""}});
  CHECK(!x.open.has_waiting_commands());
  CHECK(!x.open.has_waiting_queries());
  CHECK(x.open.size_in_bytes() == 0);
}

TEST_CASE(
  "commands that our own leader role left unanswered go to the next leader") {
  requests_fixture x;
  x.command(1);
  x.command(2);
  auto first = x.to_role();
  x.command(3);
  x.open.role_ended();
  auto again = x.to_role();
  REQUIRE(again.size() == 3);
  x.apply({at(1, 1)});
  // They keep their order, and answers to the first attempt are ignored.
  CHECK(!x.appended(first[0].id, errc::none, at(2, 1)));
  for (auto& y : again)
    CHECK(!x.appended(y.id, errc::none,
                      at(3 + static_cast<uint64_t>(&y - &again[0]), 2)));
  CHECK(x.apply({at(2, 1), at(3, 2), at(4, 2), at(5, 2)})
        == endings{{1, errc::none, at(3, 2), "3@2"},
                   {2, errc::none, at(4, 2), "4@2"},
                   {3, errc::none, at(5, 2), "5@2"}});
}

TEST_CASE("a forwarded command without an answer is never sent again") {
  requests_fixture x;
  x.command(1);
  x.to_other();
  SUBCASE("its outcome is unknown when it times out") {
    x.open.role_ended();
    CHECK(!x.open.has_waiting_commands());
    CHECK(x.expire(5s) == endings{{1, errc::outcome_unknown, {}, ""}});
  }
  SUBCASE("its outcome is unknown when the connection breaks") {
    x.command(2);
    x.to_other(server_id{3});
    CHECK(x.lose_connection(other)
          == endings{{1, errc::outcome_unknown, {}, ""}});
    CHECK(!x.open.has_waiting_commands());
    CHECK(x.open.size() == 1);
  }
}

TEST_CASE(
  "commands that a leader had not answered when it shut down are sent again") {
  requests_fixture x;
  x.command(1);
  x.command(2);
  auto first = x.to_other();
  CHECK(!x.appended(first[0].id, errc::none, at(2, 1)));
  x.command(3);
  x.to_other(server_id{3});
  x.command(4);
  x.open.refused_up_to({other, term_t{1}});
  // Appended commands and those at other members are not affected. Later
  // answers of the first leader are ignored.
  CHECK(!x.appended(first[1].id, errc::none, at(3, 1)));
  auto again = x.to_role();
  REQUIRE(again.size() == 2);
  CHECK(!x.appended(again[0].id, errc::none, at(3, 2)));
  CHECK(!x.appended(again[1].id, errc::none, at(4, 2)));
  CHECK(x.apply({at(2, 1), at(3, 2), at(4, 2)})
        == endings{{1, errc::none, at(2, 1), "2@1"},
                   {2, errc::none, at(3, 2), "3@2"},
                   {4, errc::none, at(4, 2), "4@2"}});
  CHECK(x.lose_connection(server_id{3})
        == endings{{3, errc::outcome_unknown, {}, ""}});
}

TEST_CASE("a shutdown notice covers commands forwarded up to its term") {
  requests_fixture x;
  for (uint64_t term = 1; term <= 3; ++term) {
    x.command(term);
    x.to_other(other, term_t{term});
  }
  x.command(4);
  x.to_other(server_id{3}, term_t{2});
  x.open.refused_up_to({other, term_t{2}});
  auto again = x.to_role();
  REQUIRE(again.size() == 2);
  CHECK(!x.appended(again[0].id, errc::none, at(5, 4)));
  CHECK(!x.appended(again[1].id, errc::none, at(6, 4)));
  CHECK(x.apply({at(5, 4), at(6, 4)})
        == endings{{1, errc::none, at(5, 4), "5@4"},
                   {2, errc::none, at(6, 4), "6@4"}});
  CHECK(x.lose_connection(other)
        == endings{{3, errc::outcome_unknown, {}, ""}});
  CHECK(x.lose_connection(server_id{3})
        == endings{{4, errc::outcome_unknown, {}, ""}});
}

TEST_CASE(
  "a lost connection affects commands forwarded to that member in any term") {
  requests_fixture x;
  for (uint64_t term = 1; term <= 3; ++term) {
    x.command(term);
    x.to_other(other, term_t{term});
  }
  CHECK(x.lose_connection(other)
        == endings{{1, errc::outcome_unknown, {}, ""},
                   {2, errc::outcome_unknown, {}, ""},
                   {3, errc::outcome_unknown, {}, ""}});
  CHECK(x.open.size() == 0);
}

TEST_CASE("an answer that arrives after the role has ended still counts") {
  requests_fixture x;
  x.command(1);
  x.command(2);
  auto taken = x.to_other();
  x.open.role_ended();
  CHECK(!x.appended(taken[0].id, errc::none, at(4, 2)));
  CHECK(!x.appended(taken[1].id, errc::no_leader, {}));
  CHECK(x.open.has_waiting_commands());
  CHECK(x.apply({at(4, 2)}) == endings{{1, errc::none, at(4, 2), "4@2"}});
  CHECK(x.expire(5s) == endings{{2, errc::no_leader, {}, ""}});
}

TEST_CASE("a refused command waits for the next leader") {
  requests_fixture x;
  x.command(1);
  auto taken = x.to_other();
  CHECK(!x.appended(taken[0].id, errc::no_leader, {}));
  CHECK(x.open.has_waiting_commands());
  x.open.leader_is({other, term_t{2}});
  CHECK(x.to_role().size() == 1);
}

TEST_CASE("after a refusal, nothing is sent to the same leader for half a "
          "heartbeat interval") {
  requests_fixture x;
  x.command(1);
  x.query(2);
  auto taken = x.to_other();
  auto attempt = x.open.request_read_index();
  x.appended(taken[0].id, errc::no_leader, {});
  x.open.read_confirmed(attempt, errc::no_leader, {});
  auto next = settings{}.heartbeat_interval / 2;
  CHECK(x.open.next_deadline() == t0 + next);
  x.expire(next - 1us);
  CHECK(x.to_other().empty());
  CHECK(!x.open.request_read_index());
  x.expire(next);
  CHECK(x.to_other().size() == 1);
  CHECK(x.open.request_read_index());
}

TEST_CASE("a repeated refusal does not count for the second attempt") {
  // Otherwise the command would be sent a third time, although the leader may
  // have appended it after the second.
  requests_fixture x;
  x.command(1);
  auto first = x.to_other();
  CHECK(!x.appended(first[0].id, errc::no_leader, {}));
  x.open.leader_is({other, term_t{2}});
  auto second = x.to_other();
  CHECK(first[0].id != second[0].id);
  CHECK(!x.appended(first[0].id, errc::no_leader, {}));
  CHECK(!x.open.has_waiting_commands());
  CHECK(!x.appended(second[0].id, errc::none, at(4, 2)));
  CHECK(!x.appended(second[0].id, errc::no_leader, {}));
  CHECK(!x.open.has_waiting_commands());
  CHECK(x.apply({at(4, 2)}) == endings{{1, errc::none, at(4, 2), "4@2"}});
}

TEST_CASE("any other error is returned to the client") {
  for (auto code : {errc::no_space, errc::overloaded, errc::rejected}) {
    requests_fixture x;
    x.command(1);
    auto taken = x.to_other();
    auto end = x.appended(taken[0].id, code, {});
    REQUIRE(end.has_value());
    CHECK(ending_of(*end) == ending{1, code, {}, ""});
    CHECK(x.open.size() == 0);
  }
}

TEST_CASE("a command whose entry was applied before its id was known has an "
          "unknown outcome") {
  requests_fixture x;
  x.command(1);
  auto taken = x.to_other();
  x.apply({at(4, 2)});
  auto end = x.appended(taken[0].id, errc::none, at(4, 2));
  REQUIRE(end.has_value());
  CHECK(ending_of(*end) == ending{1, errc::outcome_unknown, at(4, 2), ""});
}

TEST_CASE("results that arrive out of order are settled in log order") {
  requests_fixture x;
  for (int i = 1; i <= 3; ++i)
    x.command(i);
  auto taken = x.to_other();
  for (auto [i, index] : {std::pair{0, 6}, {2, 4}, {1, 5}})
    CHECK(!x.appended(taken[static_cast<size_t>(i)].id, errc::none,
                      at(static_cast<uint64_t>(index), 2)));
  CHECK(x.apply({at(4, 2), at(5, 2)})
        == endings{{3, errc::none, at(4, 2), "4@2"},
                   {2, errc::none, at(5, 2), "5@2"}});
  CHECK(x.open.size() == 1);
}

TEST_CASE("commands are sent in messages of limited size") {
  requests_fixture x;
  for (int i = 1; i <= 4; ++i)
    x.command(i, "0123456789");
  x.command(5, std::string(100, 'x'));
  auto sizes = [&](size_t max_count, size_t max_bytes) {
    return x.open.take_commands({other, term_t{1}}, max_count, max_bytes)
      .size();
  };
  CHECK(sizes(unlimited, 29) == 2);
  CHECK(sizes(1, unlimited) == 1);
  CHECK(sizes(unlimited, 50) == 1);
  // A command above the limit is sent alone.
  CHECK(sizes(unlimited, 50) == 1);
  CHECK(sizes(unlimited, unlimited) == 0);
}

TEST_CASE("commands that come back keep their place before newer ones") {
  requests_fixture x;
  x.command(1, "first");
  auto taken = x.to_role();
  x.command(2, "second");
  x.appended(taken[0].id, errc::no_leader, {});
  x.open.leader_is({other, term_t{2}});
  taken = x.to_other();
  REQUIRE(taken.size() == 2);
  CHECK(as_text(taken[0].command) == "first");
}

TEST_CASE("commands are sent only as fast as they are done") {
  requests_fixture x;
  // Three of them fit.
  for (int i = 1; i <= 5; ++i)
    x.command(i, std::string(command_window::least * 3 / 10, 'x'));
  auto taken = x.to_other();
  REQUIRE(taken.size() == 3);
  CHECK(x.to_other().empty());
  SUBCASE("there is room again when they are applied") {
    for (uint64_t i = 0; i < 3; ++i)
      x.appended(taken[i].id, errc::none, at(4 + i, 2));
    CHECK(x.to_other().empty());
    x.apply({at(4, 2), at(5, 2), at(6, 2)});
    CHECK(x.to_other().size() == 2);
  }
  SUBCASE("or refused") {
    for (auto& y : taken)
      x.appended(y.id, errc::no_space, {});
    CHECK(x.to_other().size() == 2);
  }
  SUBCASE("but not when the clients of appended ones give up") {
    for (uint64_t i = 0; i < 3; ++i)
      x.appended(taken[i].id, errc::none, at(4 + i, 2));
    CHECK(x.expire(5s).size() == 5);
    x.deadline = t0 + 10s;
    x.command(6);
    CHECK(x.to_other().empty());
  }
  SUBCASE("commands without an answer are lost when their time is up") {
    CHECK(x.expire(5s).size() == 5);
    x.deadline = t0 + 10s;
    x.command(6, std::string(command_window::least * 3 / 10, 'x'));
    CHECK(x.to_other().size() == 1);
  }
  SUBCASE("the next leader does not wait for them") {
    CHECK(x.to_other(server_id{3}, term_t{2}).size() == 2);
  }
  SUBCASE("a new connection is empty") {
    x.lose_connection(other);
    CHECK(x.to_other().size() == 2);
  }
  SUBCASE("what still waits after half of its time is refused") {
    CHECK(x.open.next_deadline() == t0 + 2500ms);
    CHECK(x.expire(2499ms).empty());
    CHECK(
      x.expire(2500ms)
      == endings{{4, errc::overloaded, {}, ""}, {5, errc::overloaded, {}, ""}});
  }
  SUBCASE("what waits for a leader keeps all of its time") {
    x.open.role_ended();
    CHECK(x.expire(4999ms).empty());
  }
}

// -- limits -------------------------------------------------------------------

TEST_CASE("requests above the limits are refused") {
  settings cfg;
  cfg.max_open_requests = 2;
  cfg.max_open_bytes = 30;
  cfg.max_command_bytes = 25;
  requests_fixture x{cfg};
  CHECK(x.command(1, std::string(26, 'x')) == errc::too_large);
  CHECK(x.command(1, std::string(20, 'x')) == errc::none);
  CHECK(x.command(2, std::string(11, 'x')) == errc::overloaded);
  CHECK(x.query(2, std::string(10, 'x')) == errc::none);
  CHECK(x.command(3, "") == errc::overloaded);
  CHECK(!x.local_query(3));
  CHECK(x.open.size() == 2);
  CHECK(x.open.size_in_bytes() == 30);
  x.expire(5s);
  CHECK(x.command(3, std::string(25, 'x')) == errc::none);
}

TEST_CASE("payloads are released as soon as they cannot be needed again") {
  requests_fixture x;
  x.command(1, std::string(20, 'x'));
  auto taken = x.to_other();
  CHECK(x.open.size_in_bytes() == 20);
  x.appended(taken[0].id, errc::none, at(4, 2));
  CHECK(x.open.size_in_bytes() == 0);
  x.query(2, std::string(20, 'x'));
  x.open.read_confirmed(x.open.request_read_index(), errc::none, index_t{1});
  CHECK(x.open.size_in_bytes() == 20);
  x.apply({at(1, 1)});
  CHECK(x.ready.size() == 1);
  CHECK(x.open.size_in_bytes() == 0);
}

TEST_CASE("request ids of one run of the process match nothing in the next") {
  requests_fixture before{{}, 1000};
  requests_fixture after{{}, 0x123456789};
  before.command(1);
  before.query(2);
  after.command(1);
  after.query(2);
  auto old = before.to_other();
  auto old_batch = before.open.request_read_index();
  after.to_other();
  after.open.request_read_index();
  CHECK(!after.appended(old[0].id, errc::none, at(4, 2)));
  after.open.read_confirmed(old_batch, errc::none, index_t{1});
  CHECK(after.awaits_read_index());
  CHECK(after.expire(5s)
        == endings{{1, errc::outcome_unknown, {}, ""},
                   {2, errc::no_leader, {}, ""}});
}

// -- shutdown -----------------------------------------------------------------

TEST_CASE("a member that shuts down answers each open request once") {
  requests_fixture x;
  x.command(1);
  x.to_role();
  x.command(2);
  x.to_other();
  x.appended_command(3, at(4, 2));
  x.command(4);
  x.query(5);
  x.open.request_read_index();
  x.query(6);
  x.open.read_confirmed(x.open.request_read_index(), errc::none, index_t{9});
  x.local_query(7);
  x.query(8);
  x.open.close();
  auto ended = x.ended();
  std::sort(ended.begin(), ended.end(),
            [](auto& a, auto& b) { return a.client < b.client; });
  auto unknown = errc::outcome_unknown;
  auto never = errc::no_leader;
  CHECK(ended
        == endings{{1, unknown, {}, ""},
                   {2, unknown, {}, ""},
                   {3, unknown, at(4, 2), ""},
                   {4, never, {}, ""},
                   {5, never, {}, ""},
                   {6, never, {}, ""},
                   {7, never, {}, ""},
                   {8, never, {}, ""}});
  CHECK(x.open.size() == 0);
  CHECK(x.open.size_in_bytes() == 0);
  CHECK(x.open.next_deadline() == time_point::max());
}
