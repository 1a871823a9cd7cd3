#include "kvnode/requests/http_message.hpp"
#include "kvnode/requests/answers.hpp"

#include <doctest/doctest.h>

#include <cstdlib>
#include <ctime>
#include <string>
#include <string_view>

using namespace kvnode;

TEST_CASE("every answer has a date, a type to rely on, and is revalidated") {
  std::string text;
  append(text, {}, {});
  auto at = text.find("\r\nDate: ");
  REQUIRE(at != text.npos);
  std::tm time{};
  auto end = strptime(text.c_str() + at, "\r\nDate: %a, %d %b %Y %T GMT",
                      &time);
  REQUIRE(end != nullptr);
  CHECK(std::string_view{end}.starts_with(
    "\r\nCache-Control: no-cache\r\nX-Content-Type-Options: nosniff\r\n"));
  CHECK(std::abs(std::difftime(timegm(&time), std::time(nullptr))) < 60);
}

TEST_CASE("If-Match is checked before If-None-Match (RFC 9110, 13.2.2)") {
  reply_plan plan;
  plan.kind = answer_kind::read;
  answer found;
  found.kind = answer::kind_t::found;
  found.version = version_t{7};
  raft::outcome result;
  result.answer = encode(found);
  plan.known.versions = {7};
  plan.only = entity_tags{false, {6}};
  CHECK(make_answer(plan, result).status == 412);
  plan.only->versions.push_back(7);
  CHECK(make_answer(plan, result).status == 304);
  plan.known.versions = {6};
  CHECK(make_answer(plan, result).status == 200);
}
