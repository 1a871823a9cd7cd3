#include "kvnode/api/http/key_fields.hpp"
#include "kvnode/support/route_text.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

using namespace kvnode;
using namespace kvnode::testing;

TEST_CASE("requests to /kv/KEY are parsed as reads, writes and deletes") {
  check(
    {
      {"PUT /kv/a", "put a=v"},
      {"PUT /kv/a/b%2Fc%20d", "put a/b/c d=v"},
      {"PUT /kv/a+b", "put a+b=v"},
      {"PUT /kv//", "put /=v"},
      {"PUT /kv/a If-Match: \"12\"", "put a=v if 12"},
      {"PUT /kv/a If-Match: *", "put a=v if present"},
      {"PUT /kv/a If-None-Match: *", "put a=v if absent"},
      {"PUT /kv/a If-Match: \"0\"", "put a=v if never"},
      {"PUT /kv/a If-Match: \"x\"", "put a=v if never"},
      // A proxy that compresses an answer makes its tag weak.
      {"PUT /kv/a If-Match: W/\"12\"", "put a=v if 12"},
      {"PUT /kv/a If-Match: \"x\", \"12\"", "put a=v if 12"},
      // Apache's mod_deflate and others append the coding.
      {"PUT /kv/a If-Match: \"12-gzip\"", "put a=v if 12"},
      {"PUT /kv/a If-Match: \"12-br\"", "put a=v if 12"},
      {"PUT /kv/a If-Match: W/\"12;gzip\"", "put a=v if 12"},
      {"PUT /kv/a If-Match: \"12--gzip\"", "put a=v if 12"},
      {"PUT /kv/a If-Match: \"12gzip\"", "put a=v if never"},
      {"PUT /kv/a If-Match: \"12-\"", "put a=v if never"},
      {"PUT /kv/a If-Match: \"12-3\"", "put a=v if never"},
      {"PUT /kv/a If-Match: \"-gzip\"", "put a=v if never"},
      {"GET /kv/a If-None-Match: \"12-gzip\"", "get a unless 12"},
      {"PUT /kv/a If-Match: 12", "400"},
      {"PUT /kv/a If-Match: \"9\", W/\"2\"", "get a: 412; put a=v if 2"},
      {"PUT /kv/a If-Match: \"1\",\"3\"", "get a: 412; 412"},
      {"DELETE /kv/a If-Match: \"1\", \"2\"", "get a: 412; delete a if 2"},
      {"PUT /kv/a If-Match: \"1\" \"2\"", "400"},
      {"PUT /kv/a If-Match: \"1\"x", "400"},
      {"PUT /kv/a If-Match: ", "400"},
      {"PUT /kv/a If-Match: \"", "400"},
      {"PUT /kv/a If-None-Match: \"12\"", "400"},
      {"PUT /kv/a If-Match: \"1\" If-None-Match: *", "400"},
      {"GET /kv/a", "get a"},
      {"GET /kv/%ff", "get \xff"},
      {"HEAD /kv/a", "get a"},
      {"GET /kv/a?consistency=lease", "lease get a"},
      {"GET /kv/a?consistency=at-least:7", "from entry 7 get a"},
      {"GET /kv/a?consistency=at-most:50", "within 50 ms get a"},
      {"GET /kv/a?consistency=at-most:18446744073709551615",
       "within 31536000000 ms get a"},
      {"GET /kv/a?consistency=at-least", "400"},
      {"GET /kv/a?consistency=at-most:-1", "400"},
      {"GET /kv/a?consistency=lease:1", "400"},
      {"GET /kv/a?consistency=linearizable", "get a"},
      {"GET /kv/a?consistency=local", "local get a"},
      {"GET /kv/a?consistency=stale", "400"},
      {"GET /kv/a?local=true", "local get a"},
      {"GET /kv/a?local=false", "get a"},
      {"GET /kv/a?local=1", "local get a"},
      {"GET /kv/a?local=False", "get a"},
      {"GET /kv/a?local=maybe", "400"},
      {"GET /kv/a If-None-Match: \"12\"", "get a unless 12"},
      {"GET /kv/a If-None-Match: W/\"12\"", "get a unless 12"},
      {"GET /kv/a If-None-Match: *", "get a unless any"},
      {"GET /kv/a If-None-Match: \"1\", W/\"2\"", "get a unless 1 or 2"},
      {"GET /kv/a If-None-Match: 12", "400"},
      {"GET /kv/a If-Match: \"1\", \"2\"", "get a if 1 or 2"},
      {"GET /kv/a If-Match: *", "get a"},
      {"GET /kv/a If-Match: \"x\"", "get a if never"},
      {"GET /kv/a If-Match: 12", "400"},
      {"DELETE /kv/a", "delete a"},
      {"DELETE /kv/a If-Match: \"12\"", "delete a if 12"},
      {"DELETE /kv/a If-None-Match: *", "400"},
      {"PATCH /kv/a", "405 allow GET, HEAD, PUT, POST, DELETE, OPTIONS"},
      {"GET /kv/", "400"},
      {"PUT /kv/", "400"},
      {"PUT /kv/%", "400"},
      {"PUT /kv/a%2", "400"},
      {"GET /kv/a?x=%", "400"},
    },
    "v");
}

TEST_CASE("a key has at most 4 KiB after decoding") {
  std::string longest(max_key_size, 'k');
  CHECK(describe(routed("GET /kv/" + longest)) == "get " + longest);
  CHECK(describe(routed("GET /kv/" + longest + "k")) == "400");
  std::string encoded;
  for (size_t i = 0; i < max_key_size; ++i)
    encoded += "%6b";
  CHECK(describe(routed("GET /kv/" + encoded)) == "get " + longest);
}

TEST_CASE("every request can ask for Server-Timing") {
  CHECK(routed("GET /kv/a?timing").is_timed);
  CHECK(routed("PUT /kv/a?consistency=local&timing=1").is_timed);
  CHECK(routed("PUT /a?timing").is_timed);
  CHECK(!routed("GET /kv/a").is_timed);
  CHECK(!routed("GET /kv/timing").is_timed);
}

TEST_CASE("requests to /kv are parsed as lists of keys") {
  check({
    {"GET /kv", "list * from  limit 100"},
    {"GET /kv?prefix=a%2Fb&start=a%2Fb%2Fc&limit=7",
     "list a/b* from a/b/c limit 7"},
    {"GET /kv?limit=100000", "list * from  limit 1000"},
    {"GET /kv?consistency=lease", "lease list * from  limit 100"},
    {"GET /kv?consistency=local", "local list * from  limit 100"},
    {"GET /kv?limit=0", "400"},
    {"GET /kv?limit=-1", "400"},
    {"GET /kv?limit=x", "400"},
    {"GET /kv?limit=", "400"},
    {"PUT /kv", "405 allow GET, HEAD, OPTIONS"},
  });
}

TEST_CASE("requests about the member and its group are parsed") {
  check({
    {"GET /status", "status"},
    {"HEAD /status", "status"},
    {"PUT /status", "405 allow GET, HEAD, OPTIONS"},
    {"GET /log", "log from 0 limit 100"},
    {"GET /log?from=12&limit=3", "log from 12 limit 3"},
    {"GET /log?from=x", "400"},
    {"GET /members", "members"},
    {"GET /health", "health"},
    {"GET /health?live", "live"},
    {"GET /health?live=False", "health"},
    {"POST /health", "405 allow GET, HEAD, OPTIONS"},
    {"GET /livez", "live"},
    {"GET /readyz", "health"},
    {"GET /explain", "explanation"},
    {"POST /explain", "405 allow GET, HEAD, OPTIONS"},
    {"GET /leadership", "405 allow POST, OPTIONS"},
    {"POST /snapshot", "snapshot"},
    {"GET /snapshot", "405 allow POST, OPTIONS"},
  });
  auto leadership = [](std::string_view body) {
    return describe(routed("POST /leadership", body));
  };
  CHECK(leadership(R"({"to":2})") == "leadership to 2");
  CHECK(leadership("") == "leadership to 0");
  CHECK(leadership("{}") == "leadership to 0");
  for (auto bad : {"2", R"({"to":"2"})", R"({"to":0})", R"({"to":-1})",
                   R"({"to":1.5})", R"({"to":2)", "[[[[", "\xff"})
    CHECK(leadership(bad) == "400");
  CHECK(leadership(std::string(100000, '[')) == "400");
}

TEST_CASE("metrics are made from the status") {
  testing::check({
    {"GET /metrics", "metrics"},
    {"HEAD /metrics", "metrics"},
    {"POST /metrics", "405 allow GET, HEAD, OPTIONS"},
  });
}

TEST_CASE("raftexample: a bare path is the same key as under /kv/") {
  check(
    {
      {"PUT /my-key", "put my-key=hello"},
      {"PUT /a/b%2Fc", "put a/b/c=hello"},
      {"PUT /my-key If-None-Match: *", "put my-key=hello if absent"},
      {"GET /my-key", "get my-key"},
      {"HEAD /my-key", "get my-key"},
      {"GET /my-key?consistency=local", "local get my-key"},
      {"GET /12", "get 12"},
      {"GET /kv1", "get kv1"},
      {"GET /statuses", "get statuses"},
      {"GET /put", "get put"},
      {"POST /my-key", "400"},
      {"DELETE /my-key", "400"},
      {"DELETE /0xg", "400"},
      {"DELETE /-1", "400"},
      {"PATCH /my-key", "405 allow GET, HEAD, PUT, POST, DELETE, OPTIONS"},
    },
    "hello");
}

TEST_CASE("CKite: routes that read need no option") {
  check({
    {"GET /get/key1", "get key1"},
    {"GET /get/a/b", "get a/b"},
    {"GET /get/key1?local=true", "local get key1"},
    {"GET /get/", "400"},
    {"PUT /get/key1", "405 allow GET, HEAD, OPTIONS"},
    {"GET /rlog", "log from 0 limit 100"},
    {"POST /kv/key1/value1", "put key1=value1"},
    {"POST /kv/a/b/c%2Fd", "put a/b=c/d"},
    {"POST /kv/key1/", "put key1="},
    {"POST /kv/key1", "400"},
    {"POST /kv//v", "400"},
    {"GET /kv/key1?local=true", "local get key1"},
  });
}

TEST_CASE("CKite: a value in the path cannot be combined with a body") {
  check({{"POST /kv/config/new", "400"}, {"POST /kv/config", "400"}}, "a body");
  check({{"GET /put/config/new", "400"}}, "a body", true);
  auto answer = routed("POST /kv/a/b", "a body").answer.value();
  CHECK(answer.text.find("PUT /kv/KEY") != std::string::npos);
}

TEST_CASE(
  "CKite: a POST that announces a body is refused even if it is empty") {
  http_request request;
  request.target = "/kv/config/new";
  request.method = http_method::post;
  CHECK(describe(route(request, usual_routes())) == "put config=new");
  request.announces_body = true;
  CHECK(describe(route(request, usual_routes())) == "400");
  // Some clients send a Content-Type with everything.
  request.target = "/put/config/new";
  request.method = http_method::get;
  CHECK(describe(route(request, usual_routes(true))) == "put config=new");
}

TEST_CASE("partial writes are refused") {
  http_request request;
  request.target = "/kv/a";
  request.is_partial = true;
  request.method = http_method::put;
  CHECK(describe(route(request, usual_routes())) == "400");
  request.method = http_method::get;
  CHECK(describe(route(request, usual_routes())) == "get a");
}

TEST_CASE("OPTIONS lists the methods of a path") {
  check({
    {"OPTIONS /", "204 allow GET, HEAD, PUT, POST, DELETE, OPTIONS"},
    {"OPTIONS *", "204 allow GET, HEAD, PUT, POST, DELETE, OPTIONS"},
    {"OPTIONS /kv/a", "204 allow GET, HEAD, PUT, POST, DELETE, OPTIONS"},
    {"OPTIONS /status", "204 allow GET, HEAD, OPTIONS"},
  });
}

TEST_CASE("CKite: a GET that writes needs --dialect ckite") {
  std::vector<row> without{
    {"GET /put/key1/value1", "405 allow "},
    {"GET /changecluster/a:1,b:2", "405 allow "},
    {"OPTIONS /put/key1/value1", "405 allow "},
  };
  check(without);
  auto answer = routed("GET /put/k/v").answer.value();
  CHECK(answer.text.find("--dialect ckite") != std::string::npos);
  std::vector<row> with{
    {"GET /put/key1/value1", "put key1=value1"},
    {"GET /put/a/b/c", "put a/b=c"},
    {"GET /put/key1", "400"},
    {"HEAD /put/key1/value1", "405 allow GET, OPTIONS"},
    {"PUT /put/key1/value1", "405 allow GET, OPTIONS"},
    {"GET /changecluster/a:1,b:2", "set 0@a:1 0@b:2"},
    {"GET /changecluster/a:1,,b:2", "400"},
    {"GET /changecluster/a:1?dry_run", "400"},
    {"GET /changecluster/a:1 If-Match: *", "400"},
    {"GET /changecluster/", "400"},
  };
  check(with, {}, true);
}

TEST_CASE("absolute request targets are accepted, other forms are refused") {
  check({
    {"GET http://127.0.0.1:1/kv/a?local=true", "local get a"},
    {"GET http://127.0.0.1:1", "404"},
    {"GET HTTPS://[::1]:1/kv/a", "get a"},
    // The host ends where the query begins.
    {"GET http://x?u=/kv/s", "404"},
    {"GET http://x#/kv/s", "400"},
    {"GET http://x\\/kv/s", "400"},
    {"GET http://u@x/kv/s", "400"},
    {"GET http:///kv/s", "400"},
    {"GET ftp://x/kv/s", "400"},
    {"GET x?u=http://y/kv/s", "400"},
    {"GET ?u=http://y/kv/s", "400"},
    {"GET *", "400"},
    {"GET 127.0.0.1:1", "400"},
    {"GET /a?b=c?d", "get a"},
    {"GET /http://x/y", "get http://x/y"},
  });
}

TEST_CASE("below /_api/, a route does what it does at its released path") {
  for (std::string path :
       {"/kv", "/kv/a/b?consistency=local", "/status", "/log?from=2",
        "/members", "/members/2", "/leadership", "/snapshot", "/health",
        "/livez", "/readyz", "/explain", "/metrics"})
    for (std::string method :
         {"GET ", "HEAD ", "PUT ", "POST ", "DELETE ", "OPTIONS "}) {
      auto released = method + path;
      auto below = std::string{released}.insert(method.size(), api_prefix);
      CHECK_MESSAGE(describe(routed(below)) == describe(routed(released)),
                    below);
    }
}

TEST_CASE("below /_api/, no path is a key or a member") {
  check(
    {
      {"PUT /_api/a", "404"},
      {"GET /_api/", "404"},
      {"DELETE /_api/2", "404"},
      {"GET /_api/get/a", "404"},
      {"GET /_api/_api/status", "404"},
      {"PUT /_api/txn", "405 allow POST, OPTIONS"},
      {"PUT /_api", "put _api=v"},
      {"PUT /_apis/a", "put _apis/a=v"},
      {"PUT /kv/_api/a", "put _api/a=v"},
    },
    "v");
}

TEST_CASE("a change is refused if the gateway would ignore its guard") {
  auto options = routes_for();
  options.gateway = [](const http_request& x) {
    plan result{http_answer{}};
    result.may_write = x.target.starts_with("/v3/kv/put");
    return std::optional{result};
  };
  auto status = [&](const std::string& text) {
    return route(request_from(text), options).answer.value().status;
  };
  CHECK(status("POST /v3/kv/put?dry_run=False") == 200);
  for (std::string guard : {"?dry_run", " If-Match: *", " If-None-Match: *"}) {
    CAPTURE(guard);
    CHECK(status("POST /v3/kv/put" + guard) == 400);
    CHECK(status("POST /v3/kv/range" + guard) == 200);
  }
}

TEST_CASE("the gateway gets an answer to its preflight without bare keys") {
  auto options = routes_for();
  options.fallback.reset();
  options.gateway = [](const auto&) { return std::optional<plan>{}; };
  CHECK(describe(route(request_from("OPTIONS /v3/kv/put"), options))
          .starts_with("204 allow"));
}
