#include "kvctl/http/outcome.hpp"

#include "kvctl/support/replies.hpp"

#include <doctest/doctest.h>

using namespace kvctl;
using namespace kvctl::testing;

namespace {

/// What became of a read and of a write with the same reply.
std::string judged(const reply& x) {
  return std::string{name_of(judge(effect_t::none, x))} + ", "
         + std::string{name_of(judge(effect_t::each, x))};
}

} // namespace

TEST_CASE("the exit status tells the outcome") {
  CHECK(static_cast<int>(outcome::done) == 0);
  CHECK(static_cast<int>(outcome::refused) == 1);
  CHECK(static_cast<int>(outcome::invalid) == 2);
  CHECK(static_cast<int>(outcome::not_done) == 3);
  CHECK(static_cast<int>(outcome::unknown) == 4);
}

TEST_CASE("kvnode's status codes tell what became of a request") {
  CHECK(judged(success()) == "done, done");
  CHECK(judged(success("x")) == "done, done");
  for (auto status : {404u, 412u})
    CHECK(judged(refusal(status)) == "refused, refused");
  for (auto status : {400u, 405u, 413u, 501u})
    CHECK(judged(refusal(status)) == "invalid, invalid");
  for (auto status : {408u, 409u, 429u, 503u})
    CHECK(judged(refusal(status)) == "not done, not done");
  CHECK(judged(refusal(504)) == "not done, unknown");
}

TEST_CASE("the errors of a proxy leave the outcome of a write open") {
  for (auto status : {301u, 400u, 404u, 502u, 503u, 504u})
    CHECK(judged(foreign_error(status)) == "not done, unknown");
}

TEST_CASE("without an answer it matters whether the request was sent") {
  CHECK(judged(not_sent()) == "not done, not done");
  CHECK(judged(lost()) == "not done, unknown");
}

TEST_CASE("a reason names the present version") {
  CHECK(reason_of(refusal(404)) == "the reason");
  CHECK(reason_of(refusal(412)) == "the reason");
  CHECK(reason_of(refusal(412, 7)) == "the reason (7)");
  CHECK(reason_of(refusal(413)).find("--max-value") != std::string::npos);
  CHECK(reason_of(foreign_error(502)).find("502") != std::string::npos);
  CHECK(reason_of(lost()) == "lost");
}
