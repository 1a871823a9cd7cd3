#include "caf/raft/core/requests/attempts.hpp"

#include "caf/raft/data/operation.hpp"

#include <doctest/doctest.h>

#include <string_view>

using namespace caf::raft;
using core::next_attempt;

TEST_CASE("a client repeats in doubt, and never hides one") {
  enum sender { plain, any_session, named };
  struct row {
    sender by;
    bool was_doubtful;
    errc code;
    next_attempt next;
    /// If there is no time for that.
    errc last;
  };
  using enum errc;
  constexpr auto ends = next_attempt::none;
  constexpr auto same = next_attempt::same;
  constexpr auto moves = next_attempt::in_new_session;
  constexpr auto goes_plain = next_attempt::without_session;
  row rows[]{
    {named, true, none, ends, none},
    {named, true, compacted, ends, compacted},
    {plain, true, compacted, ends, outcome_unknown},
    {named, false, outcome_unknown, same, outcome_unknown},
    {named, false, no_leader, same, no_leader},
    {named, true, no_leader, same, outcome_unknown},
    {named, false, overloaded, ends, overloaded},
    {named, true, overloaded, same, outcome_unknown},
    {named, true, removed, ends, outcome_unknown},
    {named, true, rejected, ends, outcome_unknown},
    {named, false, session_ended, ends, session_ended},
    {any_session, false, session_ended, moves, no_leader},
    {any_session, true, session_ended, ends, session_ended},
    {plain, true, session_ended, ends, outcome_unknown},
    {any_session, false, update_pending, ends, update_pending},
    {plain, false, update_pending, goes_plain, update_pending},
    {plain, true, update_pending, same, outcome_unknown},
    {plain, false, too_large, goes_plain, too_large},
    {plain, true, too_large, ends, outcome_unknown},
  };
  for (auto& x : rows) {
    CAPTURE(&x - rows);
    core::attempts early{.unanswered = 1,
                         .is_doubtful = x.was_doubtful,
                         .has_any_session = x.by != named,
                         .is_plain = x.by == plain};
    auto late = early;
    CHECK(note_outcome(early, x.code, false, true) == x.next);
    CHECK(note_outcome(late, x.code, false, false) == ends);
    CHECK(final_code(late) == x.last);
  }
}

TEST_CASE("a refusal says nothing while another attempt is open") {
  core::attempts x{.unanswered = 2, .has_any_session = true};
  CHECK(note_outcome(x, errc::session_ended, true, true) == next_attempt::open);
  SUBCASE("it is refused, too") {
    CHECK(note_outcome(x, errc::no_leader, false, true)
          == next_attempt::in_new_session);
  }
  SUBCASE("its answer is lost") {
    CHECK(note_outcome(x, errc::outcome_unknown, false, true)
          == next_attempt::none);
    CHECK(final_code(x) == errc::session_ended);
  }
  SUBCASE("it was applied") {
    CHECK(note_outcome(x, errc::none, true, true) == next_attempt::none);
    CHECK(final_code(x) == errc::none);
  }
}

TEST_CASE("a cancelled operation is certainly not done") {
  core::attempts x{.unanswered = 2, .is_doubtful = true};
  CHECK(note_outcome(x, errc::rejected, true, true) == next_attempt::none);
  CHECK(final_code(x) == errc::rejected);
}

TEST_CASE("clients cannot send the operations of the leader") {
  auto may_send = [](operation::type what, std::string_view command = {}) {
    return is_client_operation(encode_operation({what, as_bytes(command)}));
  };
  CHECK(may_send(op::once{}, "command"));
  CHECK(may_send(op::settle{}));
  CHECK(!may_send(op::settle{}, "command"));
  CHECK(!may_send(op::tick{}));
  CHECK(!may_send(op::fire{}));
  CHECK(!may_send(op::switch_version{}));
  CHECK(!is_client_operation({}));
}
