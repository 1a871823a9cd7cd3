#include "kvctl/support/stage.hpp"
#include "kvnode/support/temporary_file.hpp"

#include <doctest/doctest.h>

using namespace kvctl;
using namespace kvctl::testing;

TEST_CASE("each command for keys has its request") {
  const std::vector<std::pair<words, std::string>> all{
    {{"get", "a"}, "GET /kv/a"},
    {{"get", "a b/c?%\n"}, "GET /kv/a%20b/c%3F%25%0A"},
    {{"get", "a", "--consistency", "at-least:7"},
     "GET /kv/a?consistency=at-least:7"},
    {{"get", "a", "--consistency", "local"}, "GET /kv/a?consistency=local"},
    {{"put", "a", "x"}, "PUT /kv/a x"},
    {{"put", "a", "x", "--create"}, "PUT /kv/a If-None-Match: * x"},
    {{"put", "a", "x", "--if-exists"}, "PUT /kv/a If-Match: * x"},
    {{"put", "a", "x", "--if-version", "7"}, "PUT /kv/a If-Match: \"7\" x"},
    {{"del", "a"}, "DELETE /kv/a"},
    {{"del", "a", "--if-version", "7"}, "DELETE /kv/a If-Match: \"7\""},
    {{"list"}, "GET /kv?limit=1000"},
    {{"list", "a+b&c", "--limit", "5", "--consistency", "local"},
     "GET /kv?limit=5&prefix=a%2Bb%26c&consistency=local"},
  };
  for (auto& [args, expected] : all)
    CHECK(sent_by(args) == expected);
}

TEST_CASE("a condition that holds once makes a repetition harmless") {
  CHECK(request_of({"get", "a"}).effect == effect_t::none);
  CHECK(request_of({"list"}).effect == effect_t::none);
  CHECK(request_of({"put", "a", "x", "--create"}).effect == effect_t::once);
  CHECK(request_of({"put", "a", "x", "--if-version", "7"}).effect
        == effect_t::once);
  CHECK(request_of({"del", "a", "--if-version", "7"}).effect == effect_t::once);
  CHECK(request_of({"put", "a", "x"}).effect == effect_t::each);
  CHECK(request_of({"put", "a", "x", "--if-exists"}).effect == effect_t::each);
  CHECK(request_of({"del", "a"}).effect == effect_t::each);
}

TEST_CASE("a write has one condition at most") {
  CHECK(sent_by({"del", "a", "--if-version=7"}).ends_with("If-Match: \"7\""));
  CHECK(refused({"put", "a", "b", "--create", "--if-version", "7"}) != "");
  CHECK(refused({"put", "a", "b", "--create", "--if-exists"}) != "");
}

TEST_CASE("a value comes from the command line, a file or stdin") {
  kvnode::testing::temporary_file file{"from a file"};
  for (std::string text : {"b", "", "-5", "[1,2]"})
    CHECK(request_of({"put", "a", text}).body == text);
  CHECK(request_of({"put", "a", "-"}).body == "from stdin");
  CHECK(request_of({"put", "a", "-f", "-"}).body == "from stdin");
  CHECK(request_of({"put", "a", "-f", file.name()}).body == "from a file");
  CHECK(request_of({"put", "-f", file.name(), "a"}).body == "from a file");
  CHECK(refused({"put", "a", "b", "-f", "c"}) != "");
}

TEST_CASE("a value is printed as it is, except on a terminal") {
  const std::string value("a\0\x1b\n\xff", 5);
  CHECK(stage{{success(value, 7)}}.run({"get", "k"}) == "done|" + value + "|");
  CHECK(stage{{success(value, 7)}}.run({"get", "k", "--json"})
        == "done|{\"key\":\"k\",\"value\":\"YQAbCv8=\",\"version\":7,"
           "\"encoding\":\"base64\"}\n|");
  CHECK(stage{{success(value, 7)}}.run({"get", "\xff", "--json"})
        == "done|{\"key_base64\":\"/"
           "w==\",\"value\":\"YQAbCv8=\",\"version\":7,\"encoding\":\"base64\"}"
           "\n|");
  stage seen{{success(value, 7)}};
  seen.on_terminal = true;
  CHECK(seen.run({"get", "k"}) == "done|a\\x00\\x1b\n\\xff\n|");
}

TEST_CASE("a write prints its version") {
  stage x{{success({}, 7), success({}, 8), success()}};
  CHECK(x.run({"put", "k", "v"}) == "done|version 7\n|");
  CHECK(x.run({"put", "k", "", "--json"}) == "done|{\"version\":8}\n|");
  CHECK(x.run({"del", "k"}) == "done||");
  CHECK(x.asked()
        == words{"h:1 PUT /kv/k v", "h:1 PUT /kv/k", "h:1 DELETE /kv/k"});
}

TEST_CASE("a refused creation says that the key exists") {
  const words create{"put", "k", "v", "--create"};
  CHECK(stage{{refusal(412, 7)}}.run(create)
        == "refused||the key already exists (version 7)");
  CHECK(stage{{refusal(412, 7)}}.run({"put", "k", "v", "--if-version", "5"})
        == "refused||the reason (7)");
  CHECK(stage{{refusal(404)}}.run(create) == "refused||the reason");
  // The first attempt may have created it.
  CHECK(stage{{lost(), refusal(412, 7)}}.run(create).starts_with("unknown|"));
}

TEST_CASE("a write stays done if nobody reads the version") {
  stage x{{success({}, 7), success("v", 7)}};
  x.takes_output = false;
  CHECK(x.run({"put", "k", "v"}) == "done||");
  CHECK(x.run({"get", "k"}) == "not done||");
}

TEST_CASE("a list is read page by page, up to its limit") {
  auto page = [](const char* key, const char* next) {
    return success(std::string{R"({"items":[{"key":")"} + key
                   + R"(","value":"","version":1}],"next":)" + next + "}");
  };
  stage x{{page("a", R"("b c")"), page("b c", "null")}};
  CHECK(x.run({"list", "--json"})
        == "done|{\"key\":\"a\",\"value\":\"\",\"version\":1,\"encoding\":"
           "\"base64\"}\n"
           "{\"key\":\"b "
           "c\",\"value\":\"\",\"version\":1,\"encoding\":\"base64\"}\n|");
  CHECK(
    x.asked()
    == words{"h:1 GET /kv?limit=1000", "h:1 GET /kv?limit=1000&start=b%20c"});
  stage limited{{page("a", R"("b")"), page("b", R"("c")")}};
  CHECK(limited.run({"list", "--limit", "2", "--json"}).starts_with("done|"));
  CHECK(limited.asked()
        == words{"h:1 GET /kv?limit=2", "h:1 GET /kv?limit=1&start=b"});
}

TEST_CASE("get with a prefix prints keys and values, a line for each") {
  stage x{{success(R"({"items":[{"key":"a1","value":"eAp5"},)"
                   R"({"key":"a2","value":""}],"next":null})")}};
  CHECK(x.run({"get", "--prefix", "a"}) == "done|a1\nx\\ny\na2\n\n|");
  CHECK(x.asked() == words{"h:1 GET /kv?limit=1000&prefix=a"});
}

TEST_CASE("all pages of a list are of one revision, or the list fails") {
  stage x{{success(R"({"items":[],"next":"b","revision":7})"), refusal(410)}};
  CHECK(x.run({"get", "--prefix", ""}).starts_with("not done|"));
  CHECK(x.asked().at(1) == "h:1 GET /kv?limit=1000&start=b&revision=7");
}

TEST_CASE("further pages wait for the revision of the first") {
  for (auto* way : {"local", "at-least:2", "at-most:1s"}) {
    stage x{{success(R"({"items":[],"next":"b","revision":7})"), refusal(410)}};
    x.run({"list", "--consistency", way});
    CHECK(x.asked().at(1).ends_with("&revision=7&consistency=at-least:7"));
  }
}

TEST_CASE("further pages begin at a key of any bytes") {
  stage x{{success(R"({"items":[],"next_base64":"Yf8v"})")}};
  x.run({"list", "a", "--limit", "5000"});
  CHECK(x.asked().at(0) == "h:1 GET /kv?limit=1000&prefix=a");
  CHECK(x.asked().at(1) == "h:1 GET /kv?limit=1000&prefix=a&start=a%FF/");
}

TEST_CASE("a list that fails at once does not look like an empty one") {
  stage x{{not_sent()}};
  CHECK(x.run({"list"}).find("||") != std::string::npos);
}

TEST_CASE("a page of keys becomes a row for each") {
  auto page = success(R"({"items":[
    {"key":"a\u001b","value":"","version":7},
    {"key_base64":"/w==","value":"Zm9vYg==","version":12}],"next":null})");
  CHECK(printed_by({"list"}, {page})
        == "   VERSION       BYTES  KEY\n"
           "         7           0  a\\x1b\n"
           "        12           4  \\xff\n");
}

TEST_CASE("the columns of a list fit the long versions after a restore") {
  auto page = success(R"({"revision":100000000002,"next":null,"items":[
    {"key":"a","value":"","version":7},
    {"key":"b","value":"","version":100000000001}]})");
  CHECK(printed_by({"list"}, {page})
        == "     VERSION       BYTES  KEY\n"
           "           7           0  a\n"
           "100000000001           0  b\n");
}
