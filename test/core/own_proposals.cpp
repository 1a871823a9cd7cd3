#include "caf/raft/core/requests/own_proposals.hpp"

#include <doctest/doctest.h>

#include <chrono>

using namespace caf::raft;

TEST_CASE("a leader's next round waits until the last one is applied") {
  constexpr time_point now{std::chrono::seconds(1)};
  constexpr time_point retry{std::chrono::seconds(2)};
  const proposal_result appended{{}, errc::none, {term_t{1}, index_t{5}}};
  core::own_proposals rounds;
  CHECK(rounds.may_begin(now, index_t{}));
  rounds.is_open = true;
  CHECK_FALSE(rounds.may_begin(retry, index_t{9}));
  SUBCASE("and no longer") {
    rounds.answered({appended}, retry);
    CHECK_FALSE(rounds.may_begin(retry, index_t{4}));
    CHECK(rounds.may_begin(now, index_t{5}));
  }
  SUBCASE("and for a pause if an operation was refused") {
    rounds.answered({appended, {{}, errc::no_space, {}}}, retry);
    CHECK_FALSE(rounds.may_begin(now, index_t{5}));
    CHECK_FALSE(rounds.may_begin(retry, index_t{4}));
    CHECK(rounds.may_begin(retry, index_t{5}));
  }
  SUBCASE("or only for a pause if nothing was proposed") {
    rounds.give_up(retry);
    CHECK_FALSE(rounds.may_begin(now, index_t{}));
    CHECK(rounds.may_begin(retry, index_t{}));
  }
}
