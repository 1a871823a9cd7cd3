#include "kvctl/http/attempts.hpp"

#include "kvctl/support/replies.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

using namespace kvctl;
using namespace kvctl::testing;
using namespace std::chrono_literals;

namespace {

/// Gives the replies one after another to a request to three endpoints.
/// @returns The endpoints that were asked, and the outcome; `...` if there
///          would be more attempts.
std::string course(effect_t effect, const std::vector<reply>& replies) {
  attempts plan{3, effect, 10s};
  std::string result;
  for (auto& x : replies) {
    auto next = plan.next(0s);
    REQUIRE(next);
    result += std::to_string(next->endpoint) + " ";
    plan.add(x);
  }
  return result + (plan.next(0s) ? "..." : std::string{name_of(plan.result())});
}

constexpr auto a_read = effect_t::none;
constexpr auto a_creation = effect_t::once;
constexpr auto a_write = effect_t::each;

} // namespace

TEST_CASE(
  "a request that was certainly not done is sent to the next endpoint") {
  for (auto effect : {a_read, a_creation, a_write}) {
    CHECK(course(effect, {success()}) == "0 done");
    CHECK(course(effect, {not_sent(), success()}) == "0 1 done");
    CHECK(course(effect, {refusal(503), refusal(429), success()})
          == "0 1 2 done");
  }
}

TEST_CASE("after an unknown outcome only reads and conditional writes go on") {
  for (auto& x : {lost(), refusal(504), foreign_error(502)}) {
    CHECK(course(a_read, {x, success()}) == "0 1 done");
    CHECK(course(a_creation, {x, success()}) == "0 1 done");
    CHECK(course(a_write, {x}) == "0 unknown");
    CHECK(course(a_write, {not_sent(), x}) == "0 1 unknown");
  }
}

TEST_CASE("a refusal after an unknown outcome may be the effect of the first") {
  CHECK(course(a_creation, {refusal(412)}) == "0 refused");
  CHECK(course(a_creation, {lost(), refusal(412)}) == "0 1 unknown");
  CHECK(course(a_creation, {lost(), not_sent(), not_sent()})
        == "0 1 2 unknown");
  CHECK(course(a_read, {lost(), refusal(404)}) == "0 1 refused");
}

TEST_CASE("what repeating does not help is not repeated") {
  for (auto status : {400u, 404u, 409u, 412u, 413u})
    CHECK(course(a_read, {refusal(status)}).find("...") == std::string::npos);
  CHECK(course(a_write, {refusal(409)}) == "0 not done");
}

TEST_CASE("endpoints are asked again only if one of them answered") {
  CHECK(course(a_read, {not_sent(), not_sent(), not_sent()})
        == "0 1 2 not done");
  CHECK(course(a_read, {not_sent(), refusal(503), not_sent()}) == "0 1 2 ...");
  CHECK(course(a_read, {not_sent(), refusal(503), not_sent(), success()})
        == "0 1 2 0 done");
  CHECK(course(a_write, {refusal(503), not_sent(), not_sent(), not_sent(),
                         not_sent(), not_sent()})
        == "0 1 2 0 1 2 not done");
}

TEST_CASE("rounds are separated by growing pauses, until the time is over") {
  attempts plan{1, a_read, 10s};
  std::vector<std::chrono::milliseconds> pauses;
  auto passed = 0ms;
  while (auto next = plan.next(passed)) {
    pauses.push_back(next->pause);
    passed += next->pause;
    CHECK(next->limits.total == 10s - passed);
    plan.add(refusal(503));
  }
  REQUIRE(pauses.size() > 6);
  pauses.resize(6);
  CHECK(pauses
        == std::vector<std::chrono::milliseconds>{0ms, 100ms, 200ms, 400ms,
                                                  800ms, 1000ms});
  CHECK(passed > 8s);
  CHECK(passed < 10s);
  CHECK(plan.result() == outcome::not_done);
}

TEST_CASE("an endpoint that does not answer leaves time for the others") {
  attempts reading{3, a_read, 30s};
  auto first = reading.next(0s);
  REQUIRE(first);
  CHECK(first->limits.connect == 10s);
  CHECK(first->limits.silence == 10s);
  reading.add(lost());
  auto second = reading.next(10s);
  REQUIRE(second);
  CHECK(second->limits.connect == 10s);
  CHECK(second->limits.total == 20s);
  // With little time, kvnode's own answer is worth waiting for.
  CHECK(attempts{3, a_read, 9s}.next(0s)->limits.silence == 5500ms);
  CHECK(attempts{3, a_read, 3s}.next(0s)->limits.silence == 3s);
}

TEST_CASE("a write that cannot be repeated waits for its answer to the end") {
  auto only = attempts{3, a_write, 30s}.next(0s);
  REQUIRE(only);
  CHECK(only->limits.connect == 10s);
  CHECK(only->limits.silence == 30s);
}

TEST_CASE("an endpoint that makes progress is not taken for silent") {
  const missing_replies::time_point start{1h};
  missing_replies missing{4};
  missing.note_reply(0, refusal(503), start);
  CHECK_FALSE(missing.end_of(500ms).has_value());
  missing.note_reply(1, success(), start + 10ms);
  CHECK((missing.end_of(500ms) == start + 510ms));
  missing.note_progress(2, start + 400ms);
  CHECK((missing.end_of(500ms) == start + 900ms));
  // The silent one gains nothing from that.
  missing.note_reply(2, success(), start + 600ms);
  CHECK((missing.end_of(500ms) == start + 510ms));
}
