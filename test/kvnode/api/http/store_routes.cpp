#include "kvnode/api/http/store_routes.hpp"

#include "kvnode/api/http/transaction_json.hpp"
#include "kvnode/support/fake_channel.hpp"
#include "kvnode/support/route_text.hpp"

#include <doctest/doctest.h>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

using namespace kvnode;
using namespace kvnode::testing;

namespace {

/// The routes in front of a store. Its first write has version 2.
struct routed_store {
  routed_store() {
    facts->changes = store.content;
  }

  /// @param text As for `routed`.
  /// @returns The status, the ETag if there is one, and the body or the code of
  ///          the error.
  std::string ask(std::string_view text, std::string_view body = {}) {
    auto request = request_from(text, body);
    request.authorization = token;
    return run(route(request, options));
  }

  std::string txn(std::string_view body) {
    return ask("POST /txn", body);
  }

  nlohmann::json json_of(std::string_view text, std::string_view body = {}) {
    auto answer = ask(text, body);
    REQUIRE(answer.substr(0, 5) == "200 {");
    return nlohmann::json::parse(answer.substr(4));
  }

  std::string grant() {
    return json_of("POST /leases", R"({"ttl":30})")["id"];
  }

  std::string run(const plan& todo) {
    played_call call{todo};
    while (!call.given) {
      auto& step = call.next<ask_machine>();
      call.reply(
        raft::outcome{.id = {}, .answer = store.run(step.kind, step.payload)});
    }
    return show(*call.given);
  }

  std::string show(const http_answer& x) {
    auto result = std::to_string(x.status);
    if (x.version)
      result += fmt::format(" v{}", x.version->value);
    if (x.status < 400)
      return x.body().empty() ? result : result + " " + std::string{x.body()};
    auto error = nlohmann::json::parse(x.body());
    message = error["message"];
    return result + " " + error["error"].get<std::string>();
  }

  void use_tokens() {
    options.tokens = std::make_shared<token_file>(
      token_list{{"r", token_role::read, hash_of("r"), {}},
                 {"w", token_role::write, hash_of("w"), {}},
                 {"u", token_role::write, hash_of("u"), "u/"}});
  }

  direct_store store;
  std::shared_ptr<server_facts> facts = usual_facts();
  route_options options = routes_for(facts);
  std::string token;
  /// Of the last error.
  std::string message;
};

/// Returns transactions that are inside of each other.
std::string nested(size_t depth) {
  return depth == 1 ? R"({"if":[{"key":"a","version":{"less":1}}]})"
                    : R"({"then":[{"txn":)" + nested(depth - 1) + "}]}";
}

} // namespace

TEST_CASE_FIXTURE(routed_store, "a change of a lease ignores no condition") {
  auto path
    = "/_api/leases/"
      + json_of("POST /leases", R"({"ttl":30})")["id"].get<std::string>();
  for (std::string guard : {" If-Match: \"9\"", " If-None-Match: *"}) {
    CAPTURE(guard);
    CHECK(ask("POST /leases" + guard, R"({"ttl":30})").starts_with("400"));
    CHECK(ask("POST " + path + guard).starts_with("400"));
    CHECK(ask("DELETE " + path + guard).starts_with("400"));
  }
  CHECK(json_of("GET /kv?leases=True")["leases"].size() == 1);
  CHECK(json_of("GET /kv?leases=False&watch=False").contains("items"));
}

TEST_CASE("keys that are named like the newer routes keep their bare paths") {
  check(
    {
      {"GET /txn", "get txn"},
      {"HEAD /txn", "get txn"},
      {"PUT /txn", "put txn=v"},
      {"DELETE /txn", "400"},
      {"GET /leases", "get leases"},
      {"PUT /leases", "put leases=v"},
      {"GET /leases/1", "get leases/1"},
      {"PUT /leases/1", "put leases/1=v"},
      {"OPTIONS /txn", "204 allow GET, HEAD, PUT, POST, DELETE, OPTIONS"},
      {"DELETE /kv/a?ttl=x", "delete a"},
    },
    "v");
}

TEST_CASE("before the switch no newer request reaches the group") {
  routed_store x;
  auto fresh = std::make_shared<kv_content>();
  kv_store old{fresh};
  x.facts->changes = fresh;
  for (auto& one : std::vector<std::pair<const char*, const char*>>{
         {"POST /txn", "{}"},
         {"POST /leases", R"({"ttl":5})"},
         {"POST /leases/1", ""},
         {"DELETE /leases/1", ""},
         {"PUT /kv/a?ttl=5", ""},
         {"PUT /kv/a?lease=5", ""},
         {"GET /kv/a?revision=1", ""},
         {"GET /kv?revision=1", ""},
         {"GET /kv?lease=1", ""},
         {"GET /kv?leases", ""}}) {
    CAPTURE(one.first);
    auto& [request, body] = one;
    CHECK(x.ask(request, body) == "503 update_pending");
  }
  CHECK(x.message.find("held_up_by") != x.message.npos);
  CHECK(x.ask("GET /kv") == R"(200 {"items":[],"next":null})");
}

TEST_CASE("plain writes and reads keep their commands after the switch") {
  routed_store x;
  auto planned = [&](std::string_view text) {
    return describe(route(request_from(text, "v"), x.options));
  };
  CHECK(planned("PUT /kv/a If-Match: *") == "put a=v if present");
  CHECK(planned("DELETE /kv/a") == "delete a");
  CHECK(planned("GET /kv/a") == "get a");
}

TEST_CASE("a transaction answers for each part of the branch that has run") {
  routed_store x;
  x.ask("PUT /kv/a", "1");
  auto body = R"({"if":{"key":"a","value":"1"},
    "then":[{"put":{"key_base64":"/w==","value_base64":"/g=="}},
            {"delete":{"prefix":"a","previous":true}},
            {"txn":{"then":{"get":{"prefix":""}}}}],
    "else":{"get":"a"}})";
  CHECK(x.txn(body)
        == R"(200 {"succeeded":true,"revision":3,"results":[)"
           R"({"put":{"version":3}},{"delete":{"count":1,"previous":[)"
           R"({"key":"a","value":"1","version":2,"created":2,"writes":1)"
           R"(}]}},{"txn":{"succeeded":true,"results":[{"get":{)"
           R"("count":1,"more":false,"items":[{"key_base64":"/w==",)"
           R"("value_base64":"/g==","version":3,"created":3,"writes":1)"
           R"(}]}}]}}]})");
  CHECK(x.txn(body)
        == R"(200 {"succeeded":false,"revision":3,"results":[)"
           R"({"get":{"count":0,"more":false,"items":[]}}]})");
}

TEST_CASE("the comparisons of a transaction mean what their names say") {
  routed_store x;
  x.ask("PUT /kv/a", "1");
  x.ask("PUT /kv/b", "1");
  x.ask("PUT /kv/a", "2");
  for (auto& one : std::vector<std::pair<const char*, bool>>{
         {R"("key":"a","exists":true)", true},
         {R"("key":"a","exists":false)", false},
         {R"("key":"c","exists":false)", true},
         {R"("prefix":"c","exists":true)", false},
         {R"("key":"a","version":4,"created":2,"writes":2)", true},
         {R"("key":"a","version":4,"created":4)", false},
         {R"("key":"a","version":{"greater":3,"less":5,"not":6})", true},
         {R"("key":"a","version":{"greater":3,"less":4})", false},
         {R"("key":"a","value":{"not":"2"})", false},
         {R"("key":"a","value_base64":{"equal":"Mg=="})", true},
         {R"("key":"a","lease":null)", true},
         {R"("key":"a","lease":"-7")", false},
         {R"("prefix":"","version":{"greater":2})", true},
         {R"("prefix":"","version":{"greater":3})", false}}) {
    CAPTURE(one.first);
    auto& [text, holds] = one;
    CHECK(x.json_of("POST /txn", fmt::format(R"({{"if":[{{{}}}]}})", text))
            .at("succeeded")
          == holds);
  }
}

TEST_CASE("a get in a transaction sorts, filters and limits") {
  routed_store x;
  for (auto key : {"b", "c", "a", "b"})
    x.ask(std::string{"PUT /kv/"} + key, "v");
  for (auto& one : std::vector<std::pair<const char*, const char*>>{
         {R"("limit":2)", "avbv"},
         {R"("values":false)", "abc"},
         {R"("items":false)", ""},
         {R"("revision":3)", "bvcv"},
         {R"("sort":"version")", "cvavbv"},
         {R"("sort":"created","descending":true,"max_created":3)", "cvbv"},
         {R"("min_version":4,"max_version":4)", "av"},
         {R"("min_created":3)", "avcv"}}) {
    CAPTURE(one.first);
    auto& [text, expected] = one;
    auto answer = x.json_of(
      "POST /txn",
      fmt::format(R"({{"then":{{"get":{{"prefix":"",{}}}}}}})", text));
    std::string found;
    for (auto& item : answer["results"][0]["get"]["items"])
      found += item.value("key", "") + item.value("value", "");
    CHECK(found == expected);
  }
}

TEST_CASE("an invalid transaction is refused with the place of the mistake") {
  routed_store x;
  std::string many = "[0";
  while (many.size() < 200'000)
    many += ",0";
  for (auto [body, reason] : std::vector<std::pair<std::string, const char*>>{
         {"", "not JSON"},
         {"{} x", "not JSON at byte 4"},
         {std::string{"{}\0{}", 5}, "a zero byte"},
         {"1e999", "too large"},
         {"[]", "expected an object"},
         {R"({"than":[]})", "unknown field 'than'"},
         {R"({"if":[],"if":[]})", "twice"},
         {R"({"if":[{"key":"a"}]})", "if[0]: expected exists"},
         {R"({"if":{"key":"a","prefix":"a"}})", "either key or prefix"},
         {R"({"if":{"key":"a","version":-1}})", "if.version: expected a whole"},
         {R"({"if":{"key":"a","version":{}}})", "if.version: expected a whole"},
         {R"({"if":{"key":"a","version":9223372036854775808}})", "a whole"},
         {R"({"if":{"key":"a","version":{"gt":1}}})", "unknown field 'gt'"},
         {R"({"if":{"key":"a","exists":1}})", "true or false"},
         {R"({"if":{"key":"a","lease":5}})", "expected a string"},
         {R"({"else":[{"get":"a"},{}]})", "else[1]: expected one of"},
         {R"({"then":{"get":"a","delete":"a"}})", "expected one of"},
         {R"({"then":{"get":{"key":"a","sort":"x"}}})", "then.get.sort"},
         {R"({"then":{"get":{"key_base64":"!"}}})", "expected base64"},
         {R"({"then":{"get":{"key":"a","key_base64":""}}})", "combined"},
         {R"({"then":{"put":{"key":"a"}}})", "expected key and value"},
         {R"({"then":{"put":{"key":"a","value":"","ttl":0}}})", "at least 1"},
         {R"({"then":{"put":{"key":"a","value":"","ttl":5,"lease":"1"}}})",
          "combined"},
         {R"({"then":{"delete":""}})", "key"},
         {nested(max_transaction_depth + 1), "too"},
         {std::string(100'000, '['), "too deeply"},
         {fmt::format("[{}]",
                      fmt::join(std::vector<std::string>(1001, "{}"), ",")),
          "a list in the body"},
         {many, "too many elements"}}) {
    auto beginning = body.substr(0, 80);
    CAPTURE(beginning);
    CHECK(x.txn(body) == "400 bad_request");
    CHECK_MESSAGE(x.message.find(reason) != x.message.npos, x.message);
  }
  CHECK(x.txn(nested(max_transaction_depth)).starts_with("200"));
  CHECK(x.ask("POST /txn If-Match: *", "{}") == "400 bad_request");
}

TEST_CASE("only a transaction that may write has an unknown outcome") {
  routed_store x;
  auto late = [&](std::string_view body) {
    auto todo = route(request_from("POST /txn", body), x.options);
    return played_call{todo}.time_out().result().status;
  };
  CHECK(late(R"({"then":{"get":"a"}})") == 503);
  CHECK(late(R"({"else":{"delete":"a"}})") == 504);
}

TEST_CASE("a write with a lease has the same conditions as one without") {
  routed_store x;
  for (auto& one : std::vector<row>{
         {"PUT /kv/a?ttl=9 If-Match: *", "412 precondition_failed"},
         {"PUT /kv/a?ttl=9 If-Match: \"x\"", "412 precondition_failed"},
         {"PUT /kv/a?ttl=9 If-None-Match: *", "204 v4"},
         {"PUT /kv/a?ttl=9 If-None-Match: *", "412 v4 precondition_failed"},
         {"PUT /kv/a?ttl=9 If-Match: \"3\"", "412 v4 precondition_failed"},
         {"PUT /kv/a?ttl=9 If-Match: \"4\"", "204 v7"},
         {"PUT /kv/a?ttl=9 If-Match: *", "204 v8"},
         {"PUT /kv/a?ttl=7 If-Match: \"1\", \"8\"", "204 v9"},
         {"PUT /kv/a?lease=12345", "404 not_found"},
         {"PUT /kv/a?ttl=0", "400 bad_request"},
         {"PUT /kv/a?ttl=1.5", "400 bad_request"},
         {"PUT /kv/a?ttl=9000000001", "400 bad_request"},
         {"PUT /kv/a?lease=0", "400 bad_request"},
         {"PUT /kv/a?lease=", "400 bad_request"},
         {"PUT /kv/a?lease=1&ttl=5", "400 bad_request"}}) {
    CAPTURE(one.request);
    auto& [request, expected] = one;
    CHECK(x.ask(request, "v") == expected);
  }
  std::string id = x.json_of("GET /kv")["items"][0]["lease"];
  CHECK(x.json_of("GET /kv?lease=" + id)["ttl"] == 7);
}

TEST_CASE("a lease is granted, renewed, shown and revoked") {
  routed_store x;
  auto wanted = R"({"ttl":30,"id":"-9007199254740993"})";
  auto lease = R"(200 {"id":"-9007199254740993","ttl":30})";
  CHECK(x.ask("POST /leases", wanted) == lease);
  CHECK(x.ask("POST /leases", wanted) == "409 rejected");
  CHECK(x.ask("POST /leases/-9007199254740993") == lease);
  auto id = x.grant();
  x.ask("PUT /kv/a?lease=" + id, "v");
  auto shown = x.json_of("GET /kv?lease=" + id);
  CHECK(shown["items"].dump() == R"([{"key":"a"}])");
  CHECK(shown["remaining"] > 0);
  CHECK(x.json_of("GET /kv?leases")["leases"].size() == 2);
  CHECK(x.ask("POST /leases/" + id, R"({"ttl":60})") == "400 bad_request");
  CHECK(x.ask("DELETE /leases/" + id) == "204");
  CHECK(x.ask("GET /kv/a") == "404 not_found");
  for (auto gone : {"DELETE /leases/", "POST /leases/", "GET /kv?lease="})
    CHECK_MESSAGE(x.ask(gone + id) == "404 not_found", gone);
  for (auto bad : {"", "{}", R"({"ttl":0})", R"({"ttl":"5"})",
                   R"({"ttl":5,"id":5})", R"({"ttl":5,"x":1})"})
    CHECK_MESSAGE(x.ask("POST /leases", bad) == "400 bad_request", bad);
  CHECK(x.ask("DELETE /leases/1f") == "400 bad_request");
}

TEST_CASE("a page that the store has cut short names the next one") {
  routed_store x;
  for (std::string key : {"a", "a%00", "b"})
    x.ask("PUT /kv/" + key, "1");
  x.store.store.limit_answers(
    std::make_shared<answer_budget>(1, std::chrono::seconds(1)));
  CHECK(x.json_of("GET /kv")["next"] == std::string{"a\0", 2});
  CHECK(x.json_of("GET /kv?start=a%00")["next"] == std::string{"a\0\0", 3});
  auto last = x.json_of("GET /kv?start=a%00%00");
  CHECK(last["items"][0]["key"] == "b");
  CHECK(last["next"].is_null());
}

TEST_CASE("keys and lists are read at a revision") {
  routed_store x;
  for (auto value : {"1", "2", "3"})
    x.ask("PUT /kv/a", value);
  x.ask("DELETE /kv/a");
  CHECK(x.ask("GET /kv/a?revision=3") == "200 v3 2");
  CHECK(x.ask("GET /kv/a?revision=3 If-None-Match: \"3\"") == "304 v3");
  CHECK(x.ask("GET /kv/a?revision=5") == "404 not_found");
  CHECK(x.ask("GET /kv/a?revision=6") == "409 rejected");
  CHECK(x.ask("GET /kv/a?revision=x") == "400 bad_request");
  CHECK(x.ask("GET /kv") == R"(200 {"items":[],"next":null,"revision":5})");
  CHECK(x.ask("GET /kv?revision=3")
        == R"(200 {"items":[{"key":"a","value":"Mg==","version":3,"created":2,)"
           R"("writes":2}],"next":null,"revision":3})");
  x.store.run(raft::request_kind::command,
              encode_request(compact_history{version_t{4}}));
  CHECK(x.ask("GET /kv/a?revision=3") == "410 compacted");
  auto status = nlohmann::json::parse(
    played_call{route(request_from("GET /status"), x.options)}
      .reply(raft::status{})
      .result()
      .text);
  CHECK(status["revision"] == 5);
  CHECK(status["compacted"] == 4);
  x.ask("PUT /kv/b");
  CHECK(x.store.content->present().keys == 1);
  CHECK(status["keys"] == 0);
}

TEST_CASE("a list has the same pages with and without history") {
  routed_store x;
  for (auto key : {"%00", "a", "a1", "a2", "b", "%ff", "%ff%ff"})
    x.ask(std::string{"PUT /kv/"} + key, "v");
  for (auto key : {"c1", "c2", "c3"})
    x.ask(std::string{"PUT /kv/"} + key,
          std::string(key[1] == '1' ? 1'100'000 : 600'000, 'v'));
  auto page = [&](const std::string& query, bool has_history) {
    x.facts->changes = has_history ? x.store.content : nullptr;
    auto result = x.json_of("GET /kv?" + query);
    result.erase("revision");
    for (auto& item : result["items"])
      for (auto name : {"created", "writes", "lease", "value"})
        item.erase(name);
    return result.dump();
  };
  for (std::string query :
       {"", "limit=2", "prefix=a&limit=3", "prefix=a&start=a1&limit=1",
        "prefix=b&start=a", "prefix=a&start=b", "prefix=%00&start=b",
        "prefix=%ff", "start=d", "prefix=c", "start=c2", "start=c3"})
    CHECK_MESSAGE(page(query, true) == page(query, false), query);
}

TEST_CASE("a list has its revisions although its member has just started") {
  routed_store x;
  x.ask("PUT /kv/a", "v");
  x.ask("PUT /kv/b", "v");
  x.facts->changes = nullptr;
  auto early = route(request_from("GET /kv?prefix=b"), x.options);
  x.facts->changes = x.store.content;
  CHECK(x.run(early) == x.ask("GET /kv?prefix=b"));
}

TEST_CASE("the store reads no more for a page than the page needs") {
  routed_store x;
  for (auto key : {"a", "b", "c", "d"})
    x.ask(std::string{"PUT /kv/"} + key, std::string(600'000, 'v'));
  auto step = played_call{route(request_from("GET /kv"), x.options)}
                .next<ask_machine>();
  auto answer = x.store.run(step.kind, step.payload);
  CHECK(decode_result(answer)->transaction.parts.at(0).records.size() == 2);
}

TEST_CASE("the log shows the newer commands") {
  put_key put{.key = "a", .value = "v"};
  for (auto& [request, shown] :
       std::vector<std::pair<store_request, std::string>>{
         {transaction{.success = {put}}, R"("put","key":"a","value":"v")"},
         {transaction{.success = {delete_keys{{"a"}}}},
          R"("delete","key":"a")"},
         {transaction{.success = {read_keys{{"b"}}, put}},
          R"("txn","key":"a")"},
         {grant_lease{.seconds = 5}, R"("grant","ttl":5)"},
         {expire_lease{.id = 7}, R"("expire","lease":"7")"}}) {
    raft::log_page page;
    page.content.push_back(raft::entry::make(raft::index_t{1}, raft::term_t{1},
                                             raft::entry_kind::command,
                                             encode_request(request)));
    auto text = played_call{routed("GET /log")}.reply(page).result().text;
    CHECK(text.find(R"({"op":)" + shown + "}") != std::string::npos);
  }
}

TEST_CASE("a token's role and prefix hold for each part of a transaction") {
  routed_store x;
  x.use_tokens();
  auto status = [&](const char* token, std::string_view body) {
    x.token = std::string{"Bearer "} + token;
    return x.txn(body).substr(0, 3);
  };
  CHECK(status("x", "{}") == "401");
  CHECK(status("r", R"({"then":{"get":"a"}})") == "200");
  CHECK(status("r", R"({"else":{"txn":{"else":{"delete":"a"}}}})") == "403");
  CHECK(status("w", R"({"then":{"delete":"a"}})") == "200");
  CHECK(status("u", R"({"then":{"delete":{"prefix":"u/"}}})") == "200");
  for (auto body : {R"({"if":{"key":"a","exists":true}})",
                    R"({"then":{"get":{"prefix":"u"}}})",
                    R"({"then":{"get":{"prefix":""}}})",
                    R"({"else":{"put":{"key":"a","value":""}}})",
                    R"({"then":[{"get":"u/a"},{"txn":{"else":{"get":"a"}}}]})"})
    CHECK_MESSAGE(status("u", body) == "403", body);
}

TEST_CASE("a token for some keys neither sees nor ends others by a lease") {
  routed_store x;
  auto id = x.grant();
  x.ask("PUT /kv/a?lease=" + id);
  x.ask("PUT /kv/u/a?lease=" + id);
  x.use_tokens();
  x.token = "Bearer u";
  CHECK(x.json_of("GET /kv?lease=" + id)["items"].dump()
        == R"([{"key":"u/a"}])");
  for (auto request : std::vector<std::string>{
         "DELETE /leases/" + id, "GET /kv?leases", "PUT /kv/a?ttl=5",
         "GET /kv/a?revision=3", "GET /kv?prefix=u", "GET /kv?start=u/"})
    CHECK_MESSAGE(x.ask(request) == "403 forbidden", request);
  CHECK(x.json_of("GET /kv?prefix=u/&start=z")["items"].empty());
  CHECK(x.ask("DELETE /leases/" + x.grant()) == "204");
  x.token = "Bearer r";
  for (auto request : {"POST /leases", "POST /leases/1", "DELETE /leases/1"})
    CHECK_MESSAGE(x.ask(request) == "403 forbidden", request);
}

TEST_CASE("no tenant can use or block the lease of another") {
  routed_store x;
  x.store.store.enter_version(3);
  token_list tokens;
  for (auto* name : {"a/", "b/", "b/part/", ""})
    tokens.push_back(
      {name, token_role::write, hash_of(fmt::format("t{}", name)), name});
  x.options.tokens = std::make_shared<token_file>(tokens);
  auto as = [&](std::string_view prefix, const std::string& request) {
    x.token = fmt::format("Bearer t{}", prefix);
    return x.ask(request).substr(0, 3);
  };
  x.token = "Bearer tb/";
  auto id = x.grant();
  for (auto& request : {"PUT /kv/a/key?lease=" + id, "POST /leases/" + id,
                        "GET /kv?lease=" + id, "DELETE /leases/" + id})
    CHECK_MESSAGE(as("a/", request) == "403", request);
  CHECK(as("b/part/", "PUT /kv/b/part/key?lease=" + id) == "204");
  CHECK(as("", "PUT /kv/c?lease=" + id) == "204");
  CHECK(as("b/", "PUT /kv/b/key?lease=" + id) == "204");
  CHECK(as("b/part/", "POST /leases/" + id) == "200");
  CHECK(as("b/part/", "DELETE /leases/" + id) == "403");
  CHECK(as("b/", "DELETE /leases/" + id) == "204");
}

TEST_CASE("two stores give different ids once they run version 3") {
  auto first_id = [](uint64_t version) {
    routed_store x;
    x.store.store.enter_version(version);
    return x.grant() + " " + x.grant();
  };
  // Members of version 2 would ignore the salt, and so differ from the others.
  CHECK(first_id(2) == first_id(2));
  CHECK(first_id(3) != first_id(3));
}

TEST_CASE("an answer grows little by escapes, however many zeros it has") {
  routed_store x;
  const std::string zeros(100'000, '\0');
  for (auto i = 10; i < 50; ++i)
    x.ask(fmt::format("PUT /kv/{}", i), zeros);
  auto answer = x.txn(R"({"then":{"get":{"prefix":""}}})");
  CHECK(answer.size() < 7'000'000);
  auto items
    = nlohmann::json::parse(answer.substr(4))["results"][0]["get"]["items"];
  REQUIRE(items.size() == 40);
  CHECK(items.front()["value"] == zeros);
  CHECK(items.back()["value_base64"] == base64(zeros));
}

TEST_CASE("below /_api/, a lease is read at its own path") {
  routed_store x;
  std::string id = x.json_of("POST /_api/leases", R"({"ttl":30})")["id"];
  x.ask("PUT /_api/kv/a?lease=" + id, "v");
  x.use_tokens();
  x.token = "Bearer r";
  CHECK(x.json_of("GET /_api/leases")["leases"][0]["id"] == id);
  CHECK(x.json_of("GET /_api/leases/" + id)["items"][0]["key"] == "a");
  CHECK(x.ask("DELETE /_api/leases/" + id) == "403 forbidden");
  x.token = "Bearer u";
  CHECK(x.ask("GET /_api/leases") == x.ask("GET /kv?leases"));
  CHECK(x.ask("GET /_api/leases/" + id) == x.ask("GET /kv?lease=" + id));
  x.token = "Bearer w";
  CHECK(x.ask("DELETE /_api/leases/" + id) == "204");
  CHECK(x.ask("GET /_api/leases/" + id) == "404 not_found");
}

TEST_CASE(
  "below /_api/, a route needs the same token as at its released path") {
  routed_store x;
  x.use_tokens();
  auto is_refused = [&](const std::string& text, const char* token) {
    auto request = request_from(text);
    request.authorization = token;
    return is_forbidden(route(request, x.options));
  };
  for (std::string text :
       {"GET /kv", "PUT /kv/a", "PUT /kv/u/a", "POST /txn", "POST /leases",
        "POST /leases/7", "DELETE /leases/7", "GET /status", "GET /log",
        "DELETE /members/2", "POST /snapshot", "POST /compare", "GET /health",
        "POST /support", "POST /leadership"})
    for (auto* token : {"Bearer x", "Bearer r", "Bearer w", "Bearer u"}) {
      auto below = std::string{text}.insert(text.find('/'), api_prefix);
      CHECK_MESSAGE(is_refused(below, token) == is_refused(text, token), text);
    }
}

TEST_CASE("a value above the limit is refused, wherever the request has it") {
  routed_store x;
  x.facts->max_value = 3;
  CHECK(x.ask("PUT /kv/a", "123") == "204 v2");
  CHECK(x.ask("PUT /kv/a", "1234") == "413 too_large");
  CHECK(x.ask("POST /kv/a/1234") == "413 too_large");
  CHECK(x.txn(R"({"else":{"txn":{"then":{"put":{"key":"a","value":"1234"}}}}})")
        == "413 too_large");
}
