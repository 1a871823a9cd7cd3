#include "fixtures/invariants_fixture.hpp"

using namespace watched;

TEST_CASE("a correct run violates no invariant") {
  fixture f;
  f.promise(0, 2, 1);
  f.promise(1, 2, 1);
  f.sync(1);
  f.rules.on_sent(server_id{1}, {one, vote_result{.from = from(2),
                                                  .term = term_t{2},
                                                  .tenure = tenure_id{},
                                                  .granted = true}});
  f.append(0, {command(1, 2)});
  f.append(1, {command(1, 2)});
  f.sync(0);
  f.sync(1);
  f.send(append_result{
    .from = from(2), .term = term_t{2}, .success = true, .index = index_t{1}});
  f.apply(0, 1);
  f.apply(1, 1);
  f.rules.on_done(one, {term_t{2}, index_t{1}});
  f.rules.check_complete(f.first);
  f.rules.check_complete(f.second);
  CHECK(!f.rules.violation());
}

TEST_CASE("two leaders in one term are detected") {
  fixture f;
  f.promise(0, 3, 1);
  f.promise(1, 4, 2);
  f.sync(0);
  f.sync(1);
  f.send(heartbeat{.from = from(1), .term = term_t{3}});
  f.send(heartbeat{.from = from(2), .term = term_t{4}});
  CHECK(!f.rules.violation());
  group_event role;
  role.role = role_name::leader;
  role.term = term_t{3};
  f.rules.on_event(one, server_id{2}, role);
  CHECK(f.complains_of("members 1 and 2 both lead term 3"));
}

TEST_CASE("a leader whose own vote is not durable is detected") {
  fixture f;
  f.promise(0, 3, 1);
  f.send(heartbeat{.from = from(1), .term = term_t{3}});
  CHECK(f.complains_of("leads term 3 before its own vote is durable"));
}

TEST_CASE("a leader that removes entries is detected") {
  fixture f;
  f.append(0, {command(1, 2), command(2, 2)});
  f.promise(0, 3, 1);
  f.sync(0);
  f.send(heartbeat{.from = from(1), .term = term_t{3}});
  CHECK(!f.rules.violation());
  f.append(0, {command(2, 3)}, 2);
  CHECK(f.complains_of("leads term 3 but removes entries from 2 on"));
}

TEST_CASE("a follower may remove entries that the leader of its term lacks") {
  fixture f;
  f.append(0, {command(1, 2), command(2, 2)});
  f.promise(0, 3, 2);
  f.append(0, {command(2, 3)}, 2);
  CHECK(!f.rules.violation());
}

TEST_CASE("a read that misses an acknowledged write is detected") {
  fixture f;
  for (size_t member : {0, 1}) {
    f.append(member, {command(1, 2)});
    f.sync(member);
  }
  f.apply(0, 1);
  auto before = f.rules.acknowledged(one);
  f.rules.on_done(one, {term_t{2}, index_t{1}});
  f.rules.on_read(one, server_id{1}, f.rules.acknowledged(one));
  // A read that was requested before may miss it.
  f.rules.on_read(one, server_id{2}, before);
  CHECK(!f.rules.violation());
  f.rules.on_read(one, server_id{2}, f.rules.acknowledged(one));
  CHECK(f.complains_of("member 2 answers a read after entry 0, but entry 1"));
}

TEST_CASE("a local read that goes back after a restart is detected") {
  fixture f;
  f.append(0, {command(1, 1), command(2, 1)});
  f.sync(0);
  f.apply(0, 1);
  f.apply(0, 2);
  f.stores[0] = f.first.open();
  CHECK(f.rules.ever_applied(one, server_id{1}) == index_t{2});
  f.apply(0, 1);
  f.rules.on_local_read(one, server_id{1}, index_t{1});
  CHECK(!f.rules.violation());
  f.rules.on_local_read(one, server_id{1}, index_t{2});
  CHECK(f.complains_of("member 1 answers a local read after entry 1, but had "
                       "applied entry 2 before"));
}

TEST_CASE("two votes in one term are detected") {
  fixture f;
  f.promise(0, 3, 8);
  f.sync(0);
  vote_result yes{.from = from(1), .term = term_t{3}, .granted = true};
  f.rules.on_sent(server_id{8}, {one, yes});
  CHECK(!f.rules.violation());
  f.rules.on_sent(server_id{9}, {one, yes});
  CHECK(f.complains_of("votes for 8 and for 9 in term 3"));
}

TEST_CASE("a stored vote that changes is detected") {
  fixture f;
  f.promise(0, 3, 8);
  f.promise(0, 3, 9);
  CHECK(f.complains_of("a vote for 9 in term 3 after one for 8"));
}

TEST_CASE("a stored term that decreases is detected") {
  fixture f;
  f.promise(0, 3, 0);
  f.promise(0, 2, 0);
  CHECK(f.complains_of("stores term 2 after term 3"));
}

TEST_CASE("promises that are not durable are detected") {
  SUBCASE("a vote") {
    fixture f;
    f.promise(0, 3, 9);
    f.send(vote_result{.from = from(1), .term = term_t{3}, .granted = true});
    CHECK(f.complains_of("before the vote is durable"));
  }
  SUBCASE("entries") {
    fixture f;
    f.promise(0, 3, 0);
    f.append(0, {command(1, 3)});
    f.send(append_result{.from = from(1),
                         .term = term_t{3},
                         .success = true,
                         .index = index_t{1}});
    CHECK(f.complains_of("acknowledges entry 1 before it is durable"));
  }
  SUBCASE("a term") {
    fixture f;
    f.append(0, {command(1, 3)});
    f.sync(0);
    f.send(append_result{.from = from(1),
                         .term = term_t{3},
                         .success = true,
                         .index = index_t{1}});
    CHECK(f.complains_of("before that term is durable"));
  }
}

TEST_CASE("different entries with the same id are detected") {
  SUBCASE("in two logs") {
    fixture f;
    f.append(0, {command(1, 2, "x")});
    f.append(1, {command(1, 2, "y")});
    CHECK(f.complains_of("there are two different entries 1@2"));
  }
  SUBCASE("in the entries before them") {
    fixture f;
    f.append(0, {command(1, 1), command(2, 3)});
    f.append(1, {command(1, 2), command(2, 3)});
    CHECK(f.complains_of("2@3, or two different entries before it"));
  }
  SUBCASE("on the wire") {
    fixture f;
    f.append(0, {command(1, 2, "x")});
    append_entries msg;
    msg.from = from(2);
    msg.term = term_t{2};
    msg.entries = {command(1, 2, "y")};
    f.send(msg);
    CHECK(f.complains_of("there are two different entries 1@2"));
  }
}

TEST_CASE("a leader that lacks a committed entry is detected") {
  fixture f;
  f.append(0, {command(1, 1), command(2, 1)});
  f.sync(0);
  f.apply(0, 2);
  f.append(1, {command(1, 1), command(2, 4)});
  CHECK(f.complains_of("the leader of term 4 does not have entry 2@1"));
}

TEST_CASE("the removal of a committed entry is detected") {
  fixture f;
  f.append(0, {command(1, 1), command(2, 1)});
  f.sync(0);
  f.apply(0, 2);
  f.promise(0, 2, 2);
  f.append(0, {}, 2);
  CHECK(f.complains_of("removes entry 2@1, which is committed"));
}

TEST_CASE(
  "a member that is behind may remove what a later term has committed") {
  fixture f;
  f.append(0, {command(1, 1)});
  f.append(1, {command(1, 1)});
  f.sync(0);
  f.promise(0, 3, 1);
  f.apply(0, 1);
  f.promise(1, 2, 3);
  f.append(1, {command(1, 2)}, 1);
  CHECK(!f.rules.violation());
}

TEST_CASE("a log may begin after a committed entry") {
  fixture f;
  f.append(0, {command(1, 1), command(2, 1), command(3, 1)});
  f.sync(0);
  f.apply(0, 2);
  f.begin_after(0, 2, 1);
  f.append(0, {command(4, 2)});
  f.append(1, {command(1, 1)});
  f.begin_after(1, 2, 1, {command(3, 1)});
  f.append(1, {command(4, 2), command(5, 3)});
  f.sync(0);
  f.apply(0, 4);
  f.rules.check_complete(f.first);
  f.rules.check_complete(f.second);
  CHECK(!f.rules.violation());
}

TEST_CASE(
  "a log that begins after an entry that is not committed is detected") {
  fixture f;
  f.append(0, {command(1, 1), command(2, 1), command(3, 1)});
  f.sync(0);
  f.apply(0, 3);
  SUBCASE("another entry is committed at that index") {
    f.begin_after(1, 2, 2);
    CHECK(f.complains_of("member 2 begins after 2@2, but 2@1 is committed"));
  }
  SUBCASE("a later committed entry is missing at the end") {
    f.begin_after(1, 2, 1);
    f.rules.check_complete(f.second);
    CHECK(f.complains_of("member 2 does not have entry 3@1"));
  }
}

TEST_CASE("behind a compacted log, only the committed command may be applied") {
  fixture f;
  f.append(0, {command(1, 1), command(2, 1)});
  f.sync(0);
  f.apply(0, 1);
  f.apply(0, 2);
  f.begin_after(1, 2, 1);
  f.apply(1, 1);
  CHECK(!f.rules.violation());
  f.apply(1, 2, "y");
  CHECK(f.complains_of("applies entry 2 before it is durable"));
}

TEST_CASE("members that apply different entries are detected") {
  fixture f;
  f.append(0, {command(1, 1, "x")});
  f.append(1, {command(1, 2, "y")});
  f.sync(0);
  f.sync(1);
  f.apply(0, 1, "x");
  f.apply(1, 1, "y");
  CHECK(f.complains_of("applies entry 1@2, but entry 1@1 is committed"));
}

TEST_CASE("entries that are applied twice, too early or changed are detected") {
  SUBCASE("twice") {
    fixture f;
    f.append(0, {command(1, 1)});
    f.sync(0);
    f.apply(0, 1);
    f.apply(0, 1);
    CHECK(f.complains_of("applies entry 1 after entry 1"));
  }
  SUBCASE("too early") {
    fixture f;
    f.append(0, {command(1, 1)});
    f.apply(0, 1);
    CHECK(f.complains_of("applies entry 1 before it is durable"));
  }
  SUBCASE("changed") {
    fixture f;
    f.append(0, {command(1, 1)});
    f.sync(0);
    f.apply(0, 1, "z");
    CHECK(f.complains_of("a command that differs from entry 1"));
  }
}

TEST_CASE("state machines that answer differently are detected") {
  fixture f;
  for (size_t i = 0; i < 2; ++i) {
    f.append(i, {command(1, 1)});
    f.sync(i);
    f.apply(i, 1);
  }
  f.rules.on_answered(one, server_id{1}, index_t{1}, as_bytes("7"));
  CHECK(!f.rules.violation());
  f.rules.on_answered(one, server_id{2}, index_t{1}, as_bytes("8"));
  CHECK(f.complains_of("the state machine of member 2 answers entry 1@1"));
}

TEST_CASE("success without a committed entry is detected") {
  fixture f;
  f.append(0, {command(1, 1)});
  f.sync(0);
  f.rules.on_done(one, {term_t{1}, index_t{1}});
  CHECK(f.complains_of("entry 1@1 is done, but it is not committed"));
}

TEST_CASE("a log that lacks a committed entry at the end is detected") {
  fixture f;
  f.append(0, {command(1, 1)});
  f.sync(0);
  f.apply(0, 1);
  f.rules.check_complete(f.second);
  CHECK(f.complains_of("member 2 does not have entry 1@1"));
}
