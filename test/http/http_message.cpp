#include <caf/raft/http/http_message.hpp>
#include <caf/raft/http/request_fields.hpp>

#include <doctest/doctest.h>

#include <cstdlib>
#include <ctime>
#include <string>
#include <string_view>

using namespace caf::raft::admin;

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
  http_answer found;
  found.version = caf::raft::index_t{7};
  read_conditions x{.only = entity_tags{false, {6}}, .known = {false, {7}}};
  CHECK(x.applied_to(found).status == 412);
  x.only->versions.push_back(7);
  CHECK(x.applied_to(found).status == 304);
  x.known.versions = {6};
  CHECK(x.applied_to(found).status == 200);
}
