#include "kvnode/support/route_text.hpp"

#include <doctest/doctest.h>

#include <fmt/format.h>
#include <pthread.h>

#include <string>
#include <string_view>

using namespace kvnode;
using namespace kvnode::testing;

TEST_CASE("requests to /members are parsed as membership changes") {
  check({
    {"DELETE /members/3", "remove 3"},
    {"DELETE /members/3?dry_run", "remove 3 dry"},
    {"DELETE /members/3?dry_run=true", "remove 3 dry"},
    {"DELETE /members/3?dry_run=false", "remove 3"},
    {"DELETE /members/3?dry-run", "400"},
    {"DELETE /members/3?dryRun=All", "400"},
    {"POST /leadership?dry_run", "400"},
    {"POST /leadership If-Match: *", "400"},
    {"POST /snapshot If-None-Match: *", "400"},
    {"DELETE /kv/a?dry_run", "400"},
    {"DELETE /members/3?dry_run=True", "remove 3 dry"},
    {"DELETE /members/3?dry_run=False", "remove 3"},
    {"DELETE /members/3?dry_run=maybe", "400"},
    {"DELETE /members/3?dry-run=0", "remove 3"},
    {R"(DELETE /members/3 If-Match: W/"7")", "remove 3 if 7"},
    {R"(DELETE /members/3 If-Match: "5", "7", "6")", "remove 3 if 7"},
    {R"(DELETE /members/3 If-Match: "x")", "remove 3 if 18446744073709551615"},
    {R"(DELETE /members/3 If-Match: "7")", "remove 3 if 7"},
    {R"(DELETE /members/3 If-Match: "0")", "remove 3 if 0"},
    {"DELETE /members/3 If-Match: 7", "400"},
    {"DELETE /members/3 If-None-Match: *", "400"},
    {"DELETE /members/host:1", "remove 0@host:1"},
    {"DELETE /members/host", "400"},
    {"DELETE /members/127.0.0.1%3A33166", "remove 0@127.0.0.1:33166"},
    {"DELETE /members/%33", "remove 3"},
    {"DELETE /members/host%3", "400"},
    {"POST /members/%5B::1%5D:9", "add 0@[::1]:9"},
    {"POST /members/host%253A1", "400"},
    {"DELETE /members/0", "400"},
    {"DELETE /members", "405 allow GET, HEAD, POST, PUT, OPTIONS"},
    {"GET /members/3", "405 allow POST, DELETE, OPTIONS"},
    {"POST /members/host:1", "add 0@host:1"},
    {"POST /members/host:1?wait=voter", "add 0@host:1 waits"},
    {"POST /members/host:1?wait=long", "400"},
    {R"(GET /members If-None-Match: "0")", "members unless 0"},
    // A bare path may also be a key.
    {"DELETE /3", "get 3: remove 3 plain; 409"},
    {"DELETE /0x1f", "get 0x1f: remove 31 plain; 409"},
    {"DELETE /0", "400"},
    {"DELETE /99999999999999999999", "400"},
  });
  for (auto body : {"http://127.0.0.1:42379", "127.0.0.1:42379\n",
                    "\xef\xbb\xbfhttp://127.0.0.1:42379\r\n"})
    check({{"POST /4", "get 4: add 4@127.0.0.1:42379 plain; 409"}}, body);
  check({{"POST /4", "400"}}, "nowhere");
  check({{"POST /4?dry_run", "400"}, {"POST /4 If-Match: *", "400"}}, "a:1");
  auto posted = [](std::string_view target, std::string_view body) {
    return describe(routed(std::string{"POST "} + std::string{target}, body));
  };
  CHECK(posted("/members", R"({"id":4,"address":"d:4"})") == "add 4@d:4");
  CHECK(posted("/members", R"({"address":"http://d:4","voter":false})")
        == "add 0@d:4~");
  CHECK(posted("/members/d:4", R"({"voter":false})") == "add 0@d:4~");
  CHECK(posted("/members/d:4", R"({"address":"e:5"})") == "400");
  CHECK(posted("/members/d:4", "d") == "400");
  // Other members could not connect to a wildcard address or to port 0.
  CHECK(posted("/members", R"({"id":4,"address":"0.0.0.0:4"})") == "400");
  CHECK(posted("/members/1", R"({"address":"[::]:4"})") == "400");
  CHECK(posted("/members/0.0.0.0:4", "") == "400");
  CHECK(posted("/4", "http://0.0.0.0:4") == "400");
  for (auto bad : {"*:4", "0:4", "[::0]:4", "[]:4", "my!host:4", "d:0", "d:00"})
    CHECK(posted("/members", fmt::format(R"({{"id":4,"address":"{}"}})", bad))
          == "400");
  CHECK(posted("/members/4", R"({"voter":true})") == "promote 4");
  CHECK(posted("/members/4", std::string{R"({"voter":true})"} + '\0' + "x")
        == "400");
  CHECK(posted("/members/4", R"({"voter":false})") == "demote 4~");
  CHECK(posted("/members/4", R"({"address":"e:5"})") == "address 4@e:5");
  for (auto bad : {"", "4", "[]", R"({"id":4})", R"({"id":0,"address":"d:4"})",
                   R"({"id":"4","address":"d:4"})", R"({"address":"d"})",
                   R"({"id":4,"address":"d:4","voter":1})", "\xff"})
    CHECK(posted("/members", bad) == "400");
  for (auto bad : {"", "{}", R"({"id":5,"voter":true})",
                   R"({"voter":true,"address":"d:4"})"})
    CHECK(posted("/members/4", bad) == "400");
  auto put = [](std::string_view body) {
    return describe(routed("PUT /members", body));
  };
  CHECK(put(R"([{"id":1,"address":"a:1"},{"address":"b:2","voter":false}])")
        == "set 1@a:1 0@b:2~");
  // The answer of GET /members can be sent back.
  CHECK(put(R"({"index":7,"members":[{"id":1,"address":"a:1","voter":true},)"
            R"({"id":2,"address":"b:2","voter":false,"promote":true,)"
            R"("version":"0.1.0"}]})")
        == "set 1@a:1 2@b:2");
  for (auto bad : {"[]", "{}", R"([{"voter":true}])", "[1]"})
    CHECK(put(bad) == "400");
}

TEST_CASE("a deeply nested list of members needs no large stack") {
  auto put = [](void* result) -> void* {
    auto body = R"({"members":)" + std::string(32'000, '[')
                + std::string(32'000, ']') + "}";
    *static_cast<std::string*>(result) = describe(routed("PUT /members", body));
    return nullptr;
  };
  pthread_attr_t small;
  pthread_attr_init(&small);
  REQUIRE(pthread_attr_setstacksize(&small, 1 << 20) == 0);
  pthread_t thread{};
  std::string result;
  REQUIRE(pthread_create(&thread, &small, put, &result) == 0);
  pthread_join(thread, nullptr);
  pthread_attr_destroy(&small);
  CHECK(result == "400");
}

TEST_CASE("only members that already have a wildcard address may keep it") {
  auto put = [](std::string_view body) {
    return describe(routed("PUT /members?dry_run", body));
  };
  CHECK(put(R"({"index":0,"members":[{"id":1,"address":"0.0.0.0:1"}]})")
        == "status: 400; set 1@0.0.0.0:1 dry");
  CHECK(put(R"([{"address":"0.0.0.0:1"},{"id":2,"address":"b:2"}])")
        == "status: 400; set 0@0.0.0.0:1 2@b:2 dry");
  for (auto other :
       {R"([{"id":2,"address":"0.0.0.0:1"}])",
        R"([{"id":1,"address":"0.0.0.0:2"}])",
        R"([{"id":1,"address":"[::]:1"}])", R"([{"id":1,"address":"a:0"}])",
        R"([{"id":1,"address":"0.0.0.0:1"},)"
        R"({"id":2,"address":"0.0.0.0:2"}])"})
    CHECK(put(other) == "status: 400; 400");
  check({{"GET /changecluster/0.0.0.0:1,b%3A2",
          "status: 400; set 0@0.0.0.0:1 0@b:2"},
         {"GET /changecluster/a:1%2cb:2", "set 0@a:1 0@b:2"},
         {"GET /changecluster/a%", "400"}},
        {}, true);
}

TEST_CASE("a number that is also a key is not changed as a member") {
  auto refused = played_call{routed("DELETE /3")}.reply(key_found(2)).result();
  auto& text = refused.text;
  CHECK(text.find("DELETE /kv/3") != std::string::npos);
  CHECK(text.find("DELETE /members/3") != std::string::npos);
}
