#include "caf/raft/timer_table.hpp"

#include "caf/raft/fields.hpp"

#include <doctest/doctest.h>

#include <chrono>
#include <set>
#include <string>

using namespace caf::raft;
using namespace caf::raft::as_client;

namespace {

wall_time second(int n) {
  return wall_time{std::chrono::seconds(n)};
}

struct timer_fixture {
  /// Returns the commands that wait for no open session, in order.
  std::string order() {
    std::string result;
    table.visit(is_open, [&](in_machine::timer_key,
                             const in_machine::timer_table::timer& x) {
      result += as_text(x.command);
      return true;
    });
    return result;
  }

  void end(session_id id) {
    open.erase(id);
    table.session_ended(id);
  }

  const session_id alice{7};
  const session_id bob{8};
  std::set<session_id> open{alice, bob};
  in_machine::timer_table::session_test is_open = [this](session_id id) {
    return open.contains(id);
  };
  in_machine::timer_table table;
};

} // namespace

TEST_CASE_FIXTURE(timer_fixture,
                  "timers are in order of time, then of setting") {
  table.at(second(2), to_bytes("b"));
  table.at(second(1), to_bytes("a"));
  table.at(second(2), to_bytes("c"));
  CHECK(order() == "abc");
}

TEST_CASE_FIXTURE(timer_fixture, "a timer is taken once, and not early") {
  auto key = table.at(second(2), to_bytes("a"));
  CHECK_FALSE(table.take(key, second(2) - timespan{1}, is_open));
  CHECK(table.take(key, second(2), is_open));
  CHECK_FALSE(table.take(key, second(2), is_open));
  CHECK_FALSE(table.cancel(key));
  CHECK(order().empty());
}

TEST_CASE_FIXTURE(timer_fixture, "cleared timers are gone, with their keys") {
  auto timed = table.at(second(1), to_bytes("a"));
  table.when_gone(alice, to_bytes("b"));
  CHECK(order() == "a");
  table.clear();
  table.at(second(1), to_bytes("c"));
  end(alice);
  CHECK_FALSE(table.take(timed, second(1), is_open));
  CHECK(order() == "c");
}

TEST_CASE_FIXTURE(timer_fixture, "a cancelled timer is gone, with its key") {
  auto timed = table.at(second(1), to_bytes("a"));
  auto watching = table.when_gone(alice, to_bytes("b"));
  CHECK(order() == "a");
  CHECK(table.cancel(timed));
  CHECK(table.cancel(watching));
  end(alice);
  CHECK(order().empty());
  CHECK(table.at(second(1), to_bytes("c")) > watching);
  CHECK_FALSE(table.take(timed, second(9), is_open));
}

TEST_CASE_FIXTURE(timer_fixture, "a timer for a client waits for its session") {
  auto key = table.when_gone(alice, to_bytes("a"));
  table.when_gone(bob, to_bytes("b"));
  table.when_gone(alice, to_bytes("c"));
  SUBCASE("that was found to be open") {
    CHECK(order().empty());
  }
  SUBCASE("that nobody has looked for") {
    // nop
  }
  CHECK_FALSE(table.take(key, second(9), is_open));
  end(alice);
  CHECK(order() == "ac");
  CHECK(table.take(key, wall_time{}, is_open));
}

TEST_CASE_FIXTURE(timer_fixture, "a client without an open session is gone") {
  end(alice);
  table.when_gone(alice, to_bytes("a"));
  table.when_gone(session_id{}, to_bytes("b"));
  CHECK(order() == "ab");
}

TEST_CASE_FIXTURE(timer_fixture, "setting a key again moves its timer") {
  table.set(in_machine::timer_key{5},
            {.due = second(1), .command = to_bytes("a")});
  CHECK(table.at(second(2), to_bytes("b")) == in_machine::timer_key{6});
  table.set(in_machine::timer_key{5},
            {.due = second(3), .command = to_bytes("a")});
  CHECK(order() == "ba");
}

TEST_CASE_FIXTURE(timer_fixture, "stored timers replace those of a table") {
  table.at(second(1), to_bytes("a"));
  table.when_gone(alice, to_bytes("b"));
  auto last = table.at(second(2), to_bytes("c"));
  table.cancel(last);
  auto stored = to_fields(table);
  CHECK(order() == "a");
  CHECK(to_fields(table) == stored);
  table.at(second(0), to_bytes("x"));
  // Her end is not reported if a snapshot skips it.
  open.erase(alice);
  REQUIRE(from_fields(stored, table));
  CHECK(order() == "ba");
  CHECK(table.at(second(1), {}) == last + 1);
}
