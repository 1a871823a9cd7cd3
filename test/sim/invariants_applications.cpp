// What applications rely on beside their state machine, violated on purpose.

#include "fixtures/invariants_fixture.hpp"

using namespace watched;

namespace {

/// Member 1 has applied two commands.
struct busy_fixture : fixture {
  entries commands{command(1, 2), command(2, 2)};

  busy_fixture() {
    append(0, commands);
    sync(0);
    apply(0, 1);
    apply(0, 2);
  }

  /// A state machine is told the time of a command.
  void tell_time(uint64_t member, uint64_t index, int64_t time) {
    rules.on_time(one, server_id{member},
                  {index_t{index}, term_t{2}, wall_time{timespan{time}}});
  }

  /// A subscriber of member 1 gets a command.
  void hear(uint64_t before, const entry& x) {
    rules.on_heard(one, server_id{1}, index_t{before}, applied_command{x});
  }
};

} // namespace

TEST_CASE("a time that differs between members or goes back is detected") {
  busy_fixture f;
  f.tell_time(1, 1, 50);
  f.tell_time(1, 2, 50);
  f.tell_time(2, 1, 50);
  CHECK(!f.rules.violation());
  SUBCASE("it differs") {
    f.tell_time(2, 2, 60);
    CHECK(f.complains_of("the time of entry 2 is 60 ns at member 2, but 50"));
  }
  SUBCASE("it goes back") {
    f.tell_time(1, 3, 40);
    CHECK(f.complains_of("at member 1, the time of entry 3 is earlier"));
  }
}

TEST_CASE("a status that breaks its promises is detected") {
  fixture f;
  status x;
  x.term = term_t{3};
  x.leader_changes = 2;
  f.rules.on_status(one, server_id{1}, x);
  f.rules.on_status(one, server_id{1}, x);
  CHECK(!f.rules.violation());
  SUBCASE("the term decreases") {
    x.term = term_t{2};
    f.rules.on_status(one, server_id{1}, x);
    CHECK(f.complains_of("names term 2 after term 3"));
  }
  SUBCASE("more is committed than the log has") {
    x.commit_index = index_t{5};
    f.rules.on_status(one, server_id{1}, x);
    CHECK(f.complains_of("commit 5 and last entry 0"));
  }
  SUBCASE("a counter decreases") {
    x.leader_changes = 1;
    f.rules.on_status(one, server_id{1}, x);
    CHECK(f.complains_of("raft_leader_changes_total"));
  }
}

TEST_CASE("work of two leaders that overlaps is detected") {
  fixture f;
  f.rules.on_work(one, server_id{1}, term_t{2});
  f.rules.on_work(one, server_id{2}, term_t{3});
  CHECK(!f.rules.violation());
  f.rules.on_work(one, server_id{1}, term_t{2});
  CHECK(f.complains_of("member 1 works in term 2 after member 2"));
}

TEST_CASE("a subscriber that misses a command or gets it twice is detected") {
  busy_fixture f;
  f.hear(0, f.commands[0]);
  CHECK(!f.rules.violation());
  SUBCASE("it misses one") {
    f.hear(0, f.commands[1]);
    CHECK(f.complains_of("after entry 0, which is not the next command"));
  }
  SUBCASE("it gets one twice") {
    f.hear(1, f.commands[0]);
    CHECK(f.complains_of("after entry 1, which is not the next command"));
  }
  SUBCASE("it is told that commands are gone that are in the log") {
    f.rules.on_compacted(one, server_id{1}, index_t{1}, index_t{2});
    CHECK(f.complains_of("misses the commands after entry 1"));
  }
  SUBCASE("it is told so, and only an entry that it has got is damaged") {
    f.first.damage(one, index_t{1});
    f.rules.on_compacted(one, server_id{1}, index_t{1}, index_t{2});
    CHECK(f.complains_of("misses the commands after entry 1"));
  }
  SUBCASE("it is told so, and one of them is damaged") {
    f.first.damage(one, index_t{2});
    f.rules.on_compacted(one, server_id{1}, index_t{1}, index_t{2});
    CHECK(!f.rules.violation());
  }
  SUBCASE("it is told so, and the log has none") {
    f.append(0, {entry::make(index_t{3}, term_t{2}, entry_kind::noop, {})});
    f.rules.on_compacted(one, server_id{1}, index_t{2}, index_t{3});
    CHECK(!f.rules.violation());
  }
}

TEST_CASE("a query is blamed only if both states around it could be read") {
  fixture f;
  auto query = to_bytes("q");
  auto observe = [&](std::optional<bytes> before, std::optional<bytes> after) {
    f.rules.on_queried(one, server_id{1},
                       {query, std::move(before), std::move(after)});
  };
  observe(std::nullopt, to_bytes("a"));
  observe(to_bytes("a"), std::nullopt);
  CHECK(!f.rules.violation());
  observe(to_bytes("a"), to_bytes("b"));
  CHECK(f.complains_of("a query changes the state"));
}
