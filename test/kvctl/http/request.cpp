#include "kvctl/http/request.hpp"

#include "kvctl/support/replies.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

using namespace kvctl;
using kvctl::testing::parsed;

namespace {

using words = std::vector<std::string>;

/// The request of a command line: `PUT /kv/a If-Match: "7"`, then the body.
std::string asked(const words& args) {
  auto x = make_request(parsed(args));
  auto result = x.method + " " + x.target;
  for (auto& [name, value] : x.headers)
    result += " " + name + ": " + value;
  return x.body.empty() ? result : result + " " + x.body;
}

effect_t effect_of(const words& args) {
  return make_request(parsed(args)).effect;
}

} // namespace

TEST_CASE("a token goes into the header") {
  endpoint to{"::1", 80};
  CHECK(wire_text(to, {.target = "/kv/a"}, "secret")
        == "GET /kv/a HTTP/1.1\r\nHost: [::1]:80\r\nConnection: close\r\n"
           "Authorization: Bearer secret\r\n\r\n");
  CHECK(wire_text(to, {.target = "/kv/a"}).find("Authorization")
        == std::string::npos);
  CHECK(wire_text(to, {.target = "/health", .is_probe = true}, "secret")
          .find("secret")
        == std::string::npos);
}

TEST_CASE("each command has its request") {
  const std::vector<std::pair<words, std::string>> all{
    {{"get", "a"}, "GET /kv/a"},
    {{"get", "a b/c?%\n"}, "GET /kv/a%20b/c%3F%25%0A"},
    {{"get", "a", "--consistency", "at-least:7"},
     "GET /kv/a?consistency=at-least:7"},
    {{"get", "a", "--consistency", "local"}, "GET /kv/a?consistency=local"},
    {{"put", "a", "x"}, "PUT /kv/a"},
    {{"put", "a", "x", "--create"}, "PUT /kv/a If-None-Match: *"},
    {{"put", "a", "x", "--if-exists"}, "PUT /kv/a If-Match: *"},
    {{"put", "a", "x", "--if-version", "7"}, "PUT /kv/a If-Match: \"7\""},
    {{"del", "a"}, "DELETE /kv/a"},
    {{"del", "a", "--if-version", "7"}, "DELETE /kv/a If-Match: \"7\""},
    {{"list"}, "GET /kv?limit=1000"},
    {{"list", "a+b&c", "--limit", "5", "--consistency", "local"},
     "GET /kv?limit=5&prefix=a%2Bb%26c&consistency=local"},
    {{"member", "list"}, "GET /members"},
    {{"member", "add", "h:1"},
     R"(POST /members {"address":"h:1","voter":true})"},
    {{"member", "add", "h:1", "--id", "4", "--learner", "--dry-run"},
     R"(POST /members?dry_run {"address":"h:1","id":4,"voter":false})"},
    {{"member", "add", "h:1", "--wait", "--if-index", "9"},
     R"(POST /members?wait=voter If-Match: "9" )"
     R"({"address":"h:1","voter":true})"},
    {{"member", "remove", "3"}, "DELETE /members/3"},
    {{"member", "remove", "h:1", "--dry-run"}, "DELETE /members/h%3A1?dry_run"},
    {{"member", "promote", "3"}, R"(POST /members/3 {"voter":true})"},
    {{"leader"}, "GET /status"},
    {{"leader", "move"}, "POST /leadership {}"},
    {{"leader", "move", "2"}, R"(POST /leadership {"to":2})"},
    {{"status"}, "GET /status"},
    {{"explain"}, "GET /explain"},
  };
  for (auto& [args, expected] : all)
    CHECK(asked(args) == expected);
}

TEST_CASE("a condition that holds once makes a repetition harmless") {
  CHECK(effect_of({"get", "a"}) == effect_t::none);
  CHECK(effect_of({"list"}) == effect_t::none);
  CHECK(effect_of({"member", "list"}) == effect_t::none);
  CHECK(effect_of({"member", "remove", "3", "--dry-run"}) == effect_t::none);
  CHECK(effect_of({"put", "a", "x", "--create"}) == effect_t::once);
  CHECK(effect_of({"put", "a", "x", "--if-version", "7"}) == effect_t::once);
  CHECK(effect_of({"del", "a", "--if-version", "7"}) == effect_t::once);
  CHECK(effect_of({"member", "remove", "3", "--if-index", "9"})
        == effect_t::once);
  CHECK(effect_of({"put", "a", "x"}) == effect_t::each);
  CHECK(effect_of({"put", "a", "x", "--if-exists"}) == effect_t::each);
  CHECK(effect_of({"del", "a"}) == effect_t::each);
  CHECK(effect_of({"member", "remove", "3"}) == effect_t::each);
  CHECK(effect_of({"leader", "move", "2"}) == effect_t::each);
}

TEST_CASE("further pages begin at a key of any bytes") {
  auto opts = parsed({"list", "a"});
  CHECK(page_request(opts, "a\xff/", 0).target
        == "/kv?limit=1000&prefix=a&start=a%FF/");
  CHECK(page_request(opts, "", 5000).target == "/kv?limit=1000&prefix=a");
}

TEST_CASE("a request is sent with its length, also if the value is empty") {
  auto put = make_request(parsed({"put", "a", ""}));
  CHECK(wire_text({"::1", 80}, put)
        == "PUT /kv/a HTTP/1.1\r\nHost: [::1]:80\r\nConnection: close\r\n"
           "Content-Length: 0\r\n\r\n");
  put.body = std::string("\0\n", 2);
  CHECK(wire_text({"h", 80}, put).ends_with("Length: 2\r\n\r\n" + put.body));
  CHECK(wire_text({"h", 80}, make_request(parsed({"get", "a"})))
        == "GET /kv/a HTTP/1.1\r\nHost: h:80\r\nConnection: close\r\n\r\n");
}
