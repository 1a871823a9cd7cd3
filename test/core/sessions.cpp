#include "caf/raft/core/ledger/ledger.hpp"

#include <doctest/doctest.h>

#include <chrono>
#include <string>
#include <vector>

using namespace caf::raft;
using namespace caf::raft::as_client;
using namespace std::chrono_literals;

namespace {

using table = core::sessions;

constexpr wall_time start{1000s};
constexpr session_id a{1};
constexpr session_id b{2};

/// Two sessions that live for 10 s.
struct two_sessions {
  two_sessions() {
    state.is_used = true;
    all.enter_term(term_t{1}, start);
    all.open(a, 10s, start);
    all.open(b, 10s, start);
  }

  /// Applies a new operation at index 100 + its number.
  void apply(operation_id id, const std::string& answer = "ok",
             uint64_t done_below = 0) {
    auto past = all.use(id, done_below, start);
    if (past.is_too_late || past.end != nullptr)
      FAIL("the operation is not new");
    all.keep(id, {term_t{1}, index_t{100 + id.number}}, as_bytes(answer));
  }

  std::string past_of(operation_id id) {
    auto past = all.use(id, 0, start);
    if (past.end == nullptr)
      return past.is_too_late ? "too late" : "new";
    if (!past.end->entry.index)
      return "never";
    return to_string(past.end->entry.index) + " "
           + past.end->answer.value_or("?").substr(0, 5);
  }

  core::ledger state;
  table& all = state.sessions;
};

} // namespace

TEST_CASE_FIXTURE(two_sessions, "a session knows its operations in any order") {
  apply({a, 3}, "three");
  apply({a, 1}, "");
  all.keep({a, 4}, {}, std::nullopt);
  CHECK(past_of({a, 0}) == "too late");
  CHECK(past_of({a, 1}) == "101 ");
  CHECK(past_of({a, 2}) == "new");
  CHECK(past_of({a, 3}) == "103 three");
  CHECK(past_of({a, 4}) == "never");
  CHECK(past_of({a, UINT64_MAX}) == "too late");
  CHECK(past_of({b, 3}) == "new");
  CHECK(past_of({session_id{3}, 1}) == "too late");
}

TEST_CASE_FIXTURE(two_sessions, "forgotten numbers are too late, never new") {
  apply({a, 1});
  apply({a, 3});
  SUBCASE("the client is done with them") {
    apply({a, 4}, "ok", 3);
  }
  SUBCASE("the session is full") {
    apply({a, 2});
    for (uint64_t i = 4; i < table::max_kept + 3; ++i)
      apply({a, i});
  }
  CHECK(past_of({a, 1}) == "too late");
  CHECK(past_of({a, 2}) == "too late");
  CHECK(past_of({a, 3}) == "103 ok");
}

TEST_CASE_FIXTURE(two_sessions, "a session ends unless it is used in time") {
  all.use({a, 1}, 0, start + 4s);
  CHECK(all.next_due(term_t{1}) == start + 10s);
  CHECK(all.expire(start + 10s - 1ns).empty());
  CHECK(all.expire(start + 10s) == std::vector{b});
  CHECK(!all.renew(b, start + 10s));
  CHECK(past_of({b, 1}) == "too late");
  CHECK(all.next_due(term_t{1}) == start + 14s);
  CHECK(all.renew(a, start + 13s));
  CHECK(all.next_due(term_t{1}) == start + 23s);
  CHECK(all.close(a));
  CHECK(!all.close(a));
  CHECK(!all.next_due(term_t{1}));
}

TEST_CASE_FIXTURE(two_sessions, "time without a leader ends no session") {
  constexpr session_id brief{3};
  constexpr session_id lasting{4};
  all.open(brief, 1s, start);
  all.open(lasting, 1min, start);
  all.enter_term(term_t{2}, start + 1h);
  CHECK(all.expire(start + 1h).empty());
  all.enter_term(term_t{2}, start + 1h + 1s);
  CHECK(all.expire(start + 1h + 1s) == std::vector{brief});
  CHECK(all.expire(start + 1h + table::max_grace)
        == std::vector{a, b, lasting});
}

TEST_CASE_FIXTURE(two_sessions, "a hidden session stands for no client") {
  constexpr session_id hidden{3};
  all.open(hidden, 10s, start, true);
  auto loaded = core::load_ledger(core::save(state)).value().sessions;
  CHECK(loaded.use({a, 1}, 0, start).client == a);
  CHECK(!loaded.use({hidden, 1}, 0, start).client);
}

TEST_CASE_FIXTURE(two_sessions, "sessions are limited in number and time") {
  CHECK(all.open(session_id{3}, 0s, start) == errc::invalid_argument);
  CHECK(all.open(session_id{3}, timespan::max(), start)
        == errc::invalid_argument);
  session_id last{2};
  while (all.open(++last, 1s, start) == errc::none)
    ; // nop
  CHECK(last.value == table::max_sessions + 1);
  all.close(a);
  CHECK(all.open(last, 1s, start) == errc::none);
}

TEST_CASE_FIXTURE(two_sessions, "the sessions that keep most forget first") {
  apply({a, 1});
  constexpr auto full = table::max_kept_in_all / table::max_kept;
  for (session_id id{3}; id.value < 3 + full; ++id) {
    all.open(id, 10s, start);
    for (uint64_t i = 1; i <= table::max_kept; ++i)
      apply({id, i});
  }
  CHECK(past_of({a, 1}) == "101 ok");
  CHECK(past_of({session_id{3}, 1}) == "too late");
  CHECK(past_of({session_id{3}, table::max_kept}) == "4196 ok");
}

TEST_CASE_FIXTURE(two_sessions, "large answers go, but their operations stay") {
  apply({a, 1}, "small");
  apply({a, 2}, std::string(table::max_answer_bytes + 1, 'x'));
  for (uint64_t i = 1; i <= 20; ++i)
    apply({b, i}, std::string(table::max_answer_bytes, 'x'));
  CHECK(past_of({a, 1}) == "101 small");
  CHECK(past_of({a, 2}) == "102 ?");
  CHECK(past_of({b, 1}) == "101 ?");
  CHECK(past_of({b, 20}) == "120 xxxxx");
  CHECK(core::save(state).size() < table::max_answer_bytes_in_all + 4096);
}

TEST_CASE_FIXTURE(two_sessions, "a snapshot has all of the sessions") {
  apply({a, 1});
  apply({a, 2}, "two", 2);
  all.keep({a, 3}, {}, std::nullopt);
  state = core::load_ledger(core::save(state)).value();
  CHECK(past_of({a, 1}) == "too late");
  CHECK(past_of({a, 2}) == "102 two");
  CHECK(past_of({a, 3}) == "never");
  all.enter_term(term_t{1}, start + 10s);
  CHECK(all.expire(start + 10s) == std::vector{a, b});
}
