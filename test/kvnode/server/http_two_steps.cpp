// Requests that read a key or the status before they change anything.

#include "kvnode/server/support/http_fixture.hpp"

#include <doctest/doctest.h>

#include <fmt/format.h>

using namespace kvnode;
using namespace kvnode::testing;

TEST_CASE_FIXTURE(http_fixture,
                  "DELETE /ID removes the member unless a key has that name") {
  auto http = connect();
  CHECK(is(http.ask(request("DELETE", "/3")), 204));
  CHECK(is(http.ask(request("PUT", "/3", "value")), 204));
  auto refused = http.ask(request("DELETE", "/3"));
  CHECK(is(refused, 409));
  CHECK(body(http.ask(request("GET", "/3"))) == "value");
  CHECK(is(http.ask(request("DELETE", "/kv/3")), 204));
  CHECK(is(http.ask(request("DELETE", "/3")), 204));
}

TEST_CASE_FIXTURE(http_fixture, "a member that does not exist is not found") {
  auto http = connect();
  auto removed = http.ask(request("DELETE", "/members/9"));
  CHECK(is(removed, 404));
  CHECK(removed.find("there is no member 9") != removed.npos);
  CHECK(is(http.ask(request("POST", "/members/9", R"({"voter":true})")), 404));
  // The condition is checked first.
  CHECK(is(http.ask(request("DELETE", "/members/9", "", "If-Match: \"5\"\r\n")),
           412));
  // raftexample's routes and new members keep their answer.
  CHECK(is(http.ask(request("DELETE", "/9")), 409));
  CHECK(is(http.ask(request("POST", "/members", R"({"id":9,"address":"i:9"})")),
           409));
}

TEST_CASE_FIXTURE(http_fixture,
                  "no pipelined write overtakes one that takes two steps") {
  auto http = connect();
  CHECK(is(http.ask(request("PUT", "/kv/a", "old")), 204));
  http.send(request("DELETE", "/kv/a", "", "If-Match: \"8\", \"1\"\r\n")
            + request("PUT", "/kv/a", "new", "If-None-Match: *\r\n"));
  CHECK(is(http.answer(), 204));
  CHECK(is(http.answer(), 204));
  CHECK(body(http.ask(request("GET", "/kv/a"))) == "new");
}

TEST_CASE_FIXTURE(http_fixture, "If-Match accepts one of several versions") {
  auto http = connect();
  auto over = [&](std::string_view method, std::string_view tags) {
    return http.ask(
      request(method, "/kv/a", "x", fmt::format("If-Match: {}\r\n", tags)));
  };
  CHECK(is(over("PUT", "\"1\", \"2\""), 412));
  CHECK(is(http.ask(request("PUT", "/kv/a", "hello")), 204));
  CHECK(is(over("PUT", "\"8\", \"1\""), 204));
  auto refused = over("DELETE", "\"8\", \"1\"");
  CHECK(is(refused, 412));
  CHECK(refused.find("ETag: \"2\"\r\n") != std::string::npos);
  CHECK(is(over("GET", "\"1\""), 412));
  CHECK(is(over("GET", "\"1\", W/\"2\""), 200));
  CHECK(is(over("DELETE", "W/\"2\", \"1\""), 204));
  CHECK(is(over("GET", "\"2\""), 404));
}

TEST_CASE_FIXTURE(http_fixture, "new wildcard addresses are refused") {
  auto http = connect();
  auto put = [&](std::string_view address) {
    auto list = fmt::format(R"([{{"id":1,"address":"{}"}}])", address);
    return http.ask(request("PUT", "/members?dry_run", list));
  };
  CHECK(is(put("a:1"), 200));
  CHECK(is(put("0.0.0.0:1"), 200));
  auto refused = put("0.0.0.0:2");
  CHECK(is(refused, 400));
  CHECK(refused.find("0.0.0.0:2") != std::string::npos);
}

TEST_CASE_FIXTURE(
  http_fixture, "a request that times out in its first step changes nothing") {
  group().hold();
  auto http = connect();
  http.send(request("DELETE", "/3"));
  auto held = await_held(1);
  stop();
  stop();
  auto refused = http.rest();
  CHECK(is(refused, 503));
  CHECK(refused.find("nothing was done") != std::string::npos);
}
