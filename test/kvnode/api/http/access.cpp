#include <caf/raft/http/access.hpp>

#include "kvnode/support/route_text.hpp"

#include <doctest/doctest.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

using namespace kvnode;
using kvnode::testing::usual_routes;

namespace {

/// A token for each role, named after it, and one for some keys.
route_options with_tokens() {
  token_list all;
  for (auto role : {token_role::read, token_role::write, token_role::admin}) {
    std::string name{to_string(role)};
    all.push_back({name, role, hash_of(name), {}});
  }
  all.push_back({"some", token_role::write, hash_of("some"), "user/"});
  auto result = usual_routes(true);
  result.tokens = std::make_shared<token_file>(std::move(all));
  return result;
}

http_request request_of(http_method method, std::string_view target) {
  http_request result;
  result.method = method;
  result.target = target;
  return result;
}

/// The status of a refusal by token or origin; zero if there is none.
unsigned refusal_of(const plan& x) {
  return is_forbidden(x) ? x.answer->status : 0;
}

unsigned refusal_of(const http_request& request, const route_options& options,
                    std::string_view authorization) {
  auto with_token = request;
  if (!authorization.empty())
    with_token.authorization = authorization;
  return refusal_of(route(with_token, options));
}

using enum http_method;

} // namespace

TEST_CASE("each route needs a role") {
  auto options = with_tokens();
  struct row {
    http_method method;
    const char* target;
    token_role needed;
  };
  for (auto& x : {
         row{get, "/", token_role::none},
         row{get, "/?main.js", token_role::none},
         row{get, "/health", token_role::none},
         row{get, "/health?verbose", token_role::none},
         row{get, "/livez", token_role::none},
         row{get, "/readyz", token_role::none},
         row{http_method::options, "/kv/a", token_role::none},
         row{get, "/kv/a", token_role::read},
         row{head, "/kv/a", token_role::read},
         row{get, "/kv", token_role::read},
         row{get, "/a", token_role::read},
         row{get, "/get/a", token_role::read},
         row{get, "/status", token_role::read},
         row{get, "/log", token_role::read},
         row{get, "/rlog", token_role::read},
         row{get, "/explain", token_role::read},
         row{get, "/metrics", token_role::read},
         row{get, "/members", token_role::read},
         row{put, "/kv/a", token_role::write},
         row{del, "/kv/a", token_role::write},
         row{post, "/kv/a/b", token_role::write},
         row{put, "/a", token_role::write},
         row{get, "/put/a/b", token_role::write},
         row{post, "/members", token_role::admin},
         row{put, "/members", token_role::admin},
         row{post, "/members/4", token_role::admin},
         row{del, "/members/4", token_role::admin},
         row{post, "/4", token_role::admin},
         row{del, "/4", token_role::admin},
         row{get, "/changecluster/a:1", token_role::admin},
         row{post, "/leadership", token_role::admin},
         row{post, "/snapshot", token_role::admin},
         row{post, "/compare", token_role::admin},
       }) {
    CAPTURE(x.target);
    auto request = request_of(x.method, x.target);
    auto is_open = x.needed == token_role::none;
    CHECK(refusal_of(request, options, "") == (is_open ? 0u : 401u));
    CHECK(refusal_of(request, options, "Bearer nobody")
          == (is_open ? 0u : 401u));
    for (auto role : {token_role::read, token_role::write, token_role::admin}) {
      auto token = "Bearer " + std::string{to_string(role)};
      CAPTURE(token);
      CHECK(refusal_of(request, options, token)
            == (role >= x.needed ? 0u : 403u));
    }
  }
}

TEST_CASE("a token comes with the scheme Bearer") {
  auto options = with_tokens();
  auto request = request_of(get, "/kv/a");
  CHECK(refusal_of(request, options, "bearer read") == 0);
  CHECK(refusal_of(request, options, "Bearer   read ") == 0);
  for (auto value : {"read", "Basic read", "Bearer", "Bearer ",
                     "Bearer read, Bearer read", "Bearer Read"})
    CHECK_MESSAGE(refusal_of(request, options, value) == 401, value);
  auto answer = route(request, options).answer.value();
  CHECK(answer.header == "WWW-Authenticate: Bearer\r\n");
  CHECK(answer.text
        == R"({"error":"unauthorized","message":"this needs a token: )"
           R"(Authorization: Bearer TOKEN"})");
}

TEST_CASE("a token for some keys reaches no others") {
  auto options = with_tokens();
  struct row {
    http_method method;
    const char* target;
    unsigned refusal;
  };
  for (auto& x : {
         row{get, "/kv/user/ann", 0},
         row{put, "/kv/user/ann", 0},
         row{put, "/kv/user%2Fann", 0},
         row{del, "/kv/user/ann", 0},
         row{get, "/user/ann", 0},
         row{get, "/get/user/ann", 0},
         row{get, "/kv?prefix=user/", 0},
         row{get, "/kv?prefix=user/a", 0},
         row{get, "/health", 0},
         row{get, "/kv/user", 403},
         row{get, "/kv/users", 403},
         row{get, "/kv/a", 403},
         row{put, "/kv/a", 403},
         // The value is not a part of the key.
         row{post, "/kv/user/ann", 403},
         row{post, "/kv/user/ann/x", 0},
         row{get, "/put/user/ann", 403},
         row{get, "/kv", 403},
         row{get, "/kv?prefix=use", 403},
         // The prefix counts, not where the page begins.
         row{get, "/kv?start=user/", 403},
         row{get, "/status", 403},
         row{get, "/log", 403},
         row{get, "/metrics", 403},
         row{get, "/members", 403},
         row{del, "/members/1", 403},
         row{get, "/backup?file", 403},
         row{get, "/_api/backup", 403},
       }) {
    CAPTURE(x.target);
    CHECK(refusal_of(request_of(x.method, x.target), options, "Bearer some")
          == x.refusal);
  }
}

TEST_CASE("without a file of tokens everyone may do everything") {
  CHECK(refusal_of(request_of(del, "/members/1"), usual_routes(), "") == 0);
  CHECK(refusal_of(request_of(put, "/kv/a"), usual_routes(), "Bearer x") == 0);
}

TEST_CASE("pages may write only at the member that they come from") {
  origin_rules rules;
  rules.hosts = {"db1.example.com"};
  rules.allowed = {allow_origin("https://app.example.com")};
  struct row {
    std::optional<std::string_view> origin;
    const char* host;
    bool is_foreign;
    /// The same if tokens are needed.
    bool with_tokens;
  };
  for (auto& x : {
         // Not a browser.
         row{{}, "evil.example:9121", false, false},
         row{"http://localhost:9121", "localhost:9121", false, false},
         row{"http://127.0.0.1:9121", "127.0.0.1:9121", false, false},
         row{"http://[::1]:9121", "[::1]:9121", false, false},
         row{"http://db1:9121", "db1:9121", false, false},
         row{"https://db1.example.com", "DB1.example.com", false, false},
         row{"https://app.example.com", "db1.example.com", false, false},
         // Some proxies add the default port.
         row{"https://db1", "db1:443", false, false},
         row{"https://db1", "db1:80", true, true},
         row{"http://evil.example", "localhost:9121", true, true},
         row{"http://localhost:8000", "localhost:9121", true, true},
         row{"http://127.0.0.1:9121", "localhost:9121", true, true},
         row{"null", "localhost:9121", true, true},
         row{"http://app.example.com", "localhost:9121", true, true},
         // A site that has given its name the address of this member. Its page
         // has no token.
         row{"http://evil.example:9121", "evil.example:9121", true, false},
       }) {
    CAPTURE(std::string{x.origin.value_or("none")});
    CAPTURE(x.host);
    http_request request;
    request.origin = x.origin;
    request.host = x.host;
    CHECK(is_foreign(request, rules, false) == x.is_foreign);
    CHECK(is_foreign(request, rules, true) == x.with_tokens);
    // With TLS, that site would need a certificate for its name. A page that is
    // not encrypted may come from anyone.
    auto with_tls = rules;
    with_tls.is_encrypted = true;
    auto is_plain = x.origin && x.origin->starts_with("http://");
    CHECK(is_foreign(request, with_tls, false) == (x.with_tokens || is_plain));
  }
}

TEST_CASE("other pages can neither write nor follow links that write") {
  auto options = usual_routes(true);
  auto from_elsewhere = [&](http_method method, std::string_view target) {
    auto request = request_of(method, target);
    request.host = "localhost:9121";
    request.origin = "http://evil.example";
    return refusal_of(route(request, options));
  };
  CHECK(from_elsewhere(put, "/kv/a") == 403);
  CHECK(from_elsewhere(post, "/members") == 403);
  CHECK(from_elsewhere(get, "/put/a/b") == 403);
  // The browser keeps the answer from the page.
  CHECK(from_elsewhere(get, "/kv/a") == 0);
  auto image = request_of(get, "/put/a/b");
  image.is_cross_origin = true;
  CHECK(refusal_of(route(image, options)) == 403);
}

TEST_CASE("pages of allowed origins may read answers and ask before") {
  auto options = usual_routes();
  options.origins.allowed = {allow_origin("https://app.example.com")};
  auto request = request_of(put, "/kv/a");
  request.host = "localhost:9121";
  request.origin = "https://app.example.com";
  auto allowed = route(request, options);
  CHECK(refusal_of(allowed) == 0);
  CHECK(allowed.cors
        == "Access-Control-Allow-Origin: https://app.example.com\r\n"
           "Access-Control-Expose-Headers: ETag, Raft-Read, Raft-Index, "
           "Raft-Age, Idempotent-Replayed\r\nVary: Origin\r\n");
  request.method = http_method::options;
  auto asked = route(request, options);
  auto& answer = asked.answer.value();
  CHECK(answer.header.find("Allow-Methods: GET, HEAD, PUT, POST, DELETE")
        != answer.header.npos);
  CHECK(answer.header.find("Allow-Headers: Authorization")
        != answer.header.npos);
  CHECK(!asked.cors.empty());
  request.origin = "https://evil.example";
  auto other = route(request, options);
  CHECK(other.answer.value().header.empty());
  CHECK(other.cors.empty());
  options.origins.allowed = {allow_origin("*")};
  CHECK(route(request, options)
          .cors.starts_with("Access-Control-Allow-Origin: *\r\n"));
}

TEST_CASE("the console of another member may send its token with reads") {
  auto request = request_of(http_method::options, "/status?cluster=1");
  request.origin = "http://127.0.0.1:9122";
  request.host = "127.0.0.1:9121";
  auto asked = route(request, usual_routes());
  auto& answer = asked.answer.value();
  CHECK(answer.header
        == "Access-Control-Allow-Origin: *\r\n"
           "Access-Control-Allow-Methods: GET\r\n"
           "Access-Control-Allow-Headers: Authorization\r\n");
}

TEST_CASE("the host of an absolute target counts instead of the header") {
  auto request = request_of(put, "http://db1/kv/a");
  request.host = "db2";
  request.origin = "http://db1";
  CHECK(refusal_of(route(request, usual_routes())) == 0);
  request.origin = "http://db2";
  CHECK(refusal_of(route(request, usual_routes())) == 403);
}
