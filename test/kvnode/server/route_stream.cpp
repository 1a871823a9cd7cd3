// Routes by HTTP/2, without sockets.

#include "kvnode/server/support/http2_fixture.hpp"

#include <doctest/doctest.h>

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

using namespace kvnode;
using kvnode::testing::grpc_client;
using namespace std::chrono_literals;

namespace {

struct routes_fixture : kvnode::testing::http2_fixture {
  routes_fixture() {
    auto by_call = [this](const routed_request&) {
      plan result;
      result.open = [this](auto& to) { return record(to); };
      result.may_be_large = true;
      result.kept_bytes = kept_bytes;
      return result;
    };
    auto echo = [](const routed_request& x) {
      auto result = text_answer(std::string{x.request.if_match.value_or("")});
      result.version = raft::index_t{7};
      return plan{result};
    };
    cfg.routes.other_rows
      = {{"/call", routing::any_method, routing::writers, by_call},
         {"/echo", routing::any_method, routing::for_all, echo}};
  }

  grpc_client::stream& send(std::string_view target, std::string_view body = {},
                            grpc_client::fields headers = {},
                            bool is_all = true) {
    auto& result = client.request(target, !body.empty() || !is_all,
                                  std::move(headers));
    client.write(result, body, is_all);
    carry();
    return result;
  }

  /// Sends only the headers.
  std::string status_for_size(std::string_view target, size_t size,
                              grpc_client::fields headers = {}) {
    headers["content-length"] = std::to_string(size);
    return send(target, "", headers, false).headers[":status"];
  }

  size_t kept_bytes = 0;
};

} // namespace

TEST_CASE_FIXTURE(routes_fixture, "a route has the same headers by HTTP/2") {
  for (std::string method : {"GET", "HEAD"}) {
    auto& x = send(method + " /echo", "", {{"if-match", "abc"}});
    CHECK(x.headers[":status"] == "200");
    CHECK(x.headers["etag"] == "\"7\"");
    CHECK(x.headers["content-length"] == "3");
    CHECK(x.received == (method == "GET" ? "abc" : ""));
    CHECK(x.closed == NGHTTP2_NO_ERROR);
  }
  CHECK(all.answers()
        == answer_counts{{{http_method::get, 200}, 1},
                         {{http_method::head, 200}, 1}});
  CHECK(all.calls().empty());
  CHECK(send("POST /echo", "", {{"origin", "http://other"}}).headers[":status"]
        == "403");
  CHECK(all.pending_bytes + all.unread_bytes == 0);
}

TEST_CASE_FIXTURE(routes_fixture,
                  "a body arrives whole, with or without its length") {
  // More than the window of a stream.
  cfg.limits.max_body = 2 << 20;
  for (auto size : {size_t{0}, size_t{1}, cfg.limits.max_body})
    for (auto has_length : {false, true}) {
      std::string body(size, '0');
      grpc_client::fields headers;
      if (has_length)
        headers["content-length"] = std::to_string(size);
      auto before = calls.size();
      auto& x = send("PUT /call?timing", body, headers, false);
      CHECK(calls.size() == before);
      client.write(x, "", true);
      carry();
      CHECK(
        (calls.at(before).events == std::vector<std::string>{body, "<end>"}));
      wait(std::chrono::milliseconds(1));
      channel(before).answer(text_answer("done"));
      carry();
      CHECK(x.received == "done");
      CHECK(x.headers.contains("server-timing"));
    }
  CHECK(all.pending_bytes + all.unread_bytes == 0);
}

TEST_CASE_FIXTURE(routes_fixture,
                  "a malformed request of HTTP/2 reaches no route") {
  for (auto& headers : std::vector<grpc_client::fields>{
         {{"content-length", "2"}},
         {{"content-length", "4"}},
         {{"content-length", "0"}},
         {{"content-length", "x"}},
         {{"transfer-encoding", "chunked"}},
         {{"a", "1\r\nAuthorization: Bearer t"}},
         {{"a: 1\r\nb", "2"}},
         {{":authority", "x\r\na: 1"}},
         {{":path", "/call HTTP/1.1\r\na:"}},
         {{":method", "PUT /call HTTP/1.1\r\na:"}},
         {{"a", std::string(cfg.limits.max_header, 'x')}}}) {
    CAPTURE(headers.begin()->first);
    CHECK(send("PUT /call", "abc", headers).headers[":status"] == "400");
  }
  client.cancel(send("PUT /call", "abc", {}, false));
  carry();
  CHECK(calls.empty());
  CHECK(all.pending_bytes + all.unread_bytes == 0);
}

TEST_CASE_FIXTURE(routes_fixture, "routes keep their limits by HTTP/2") {
  constexpr auto large = 2 * guaranteed_bytes;
  SUBCASE("of a body") {
    CHECK(status_for_size("PUT /call", cfg.limits.max_body + 1) == "413");
    CHECK(send("PUT /call", std::string(cfg.limits.max_body + 1, 'x'))
            .headers[":status"]
          == "413");
  }
  SUBCASE("of all bodies") {
    all.pending_bytes += cfg.max_pending_bytes;
    CHECK(status_for_size("PUT /call", large) == "429");
    CHECK(send("PUT /echo", "small").headers[":status"] == "200");
  }
  SUBCASE("of unread answers") {
    all.unread_bytes += cfg.max_held_bytes + 1;
    CHECK(send("GET /call").headers[":status"] == "429");
  }
  SUBCASE("for clients without a token") {
    cfg.routes.tokens = std::make_shared<token_file>(
      token_list{{"t", token_role::write, hash_of("t")}});
    CHECK(send("PUT /call", "small").headers[":status"] == "401");
    CHECK(status_for_size("PUT /call", large) == "401");
    CHECK(status_for_size("PUT /echo", large) == "401");
    CHECK(status_for_size("PUT /call", large,
                          {{"authorization", "Bearer t"},
                           {"expect", "100-continue"}})
          == "100");
  }
  SUBCASE("of time") {
    auto& silent = send("PUT /call", "a", {}, false);
    auto& slow = send("PUT /call", "a", {}, false);
    for (int i = 0; i < 4; ++i) {
      wait(cfg.receive_timeout / 2);
      client.write(slow, "a");
      carry();
    }
    CHECK(silent.headers[":status"] == "408");
    CHECK(slow.headers[":status"] == "408");
  }
  SUBCASE("at a shutdown") {
    auto& x = send("PUT /call", "a", {}, false);
    session.finish();
    carry();
    CHECK(x.headers[":status"] == "503");
  }
  CHECK(calls.empty());
}

TEST_CASE_FIXTURE(routes_fixture,
                  "a refused upload has time to read why before its reset") {
  grpc_client::fields too_long{{"content-length", "9000000"}};
  auto& stops = send("PUT /call", "a", too_long, false);
  auto& sends_all = send("PUT /call", "a", too_long, false);
  auto& stays = send("PUT /call", "a", too_long, false);
  wait(cfg.linger / 2);
  CHECK(stops.headers[":status"] == "413");
  CHECK(!stops.received.empty());
  CHECK(!stops.closed);
  client.write(stops, "", true);
  client.write(sends_all, std::string(9'000'000 - 1, 'x'), true);
  carry();
  CHECK(stops.closed == NGHTTP2_NO_ERROR);
  CHECK(sends_all.unsent.empty());
  CHECK(!stays.closed);
  wait(cfg.linger);
  CHECK(stays.closed == NGHTTP2_NO_ERROR);
  CHECK(all.pending_bytes + all.unread_bytes == 0);
}

TEST_CASE_FIXTURE(routes_fixture, "a streamed answer shows if it is complete") {
  auto& whole = send("GET /call");
  auto& broken = send("GET /call");
  auto& left = send("GET /call");
  for (auto& x : calls) {
    x.channel->begin_stream("text/event-stream");
    x.channel->send("a", "b");
  }
  carry();
  wait(1h);
  CHECK(whole.headers["content-type"] == "text/event-stream");
  CHECK(whole.received == "ab");
  channel(0).finish(grpc_code::ok, {});
  channel(1).send("c");
  channel(1).break_off();
  client.cancel(left);
  carry();
  CHECK(whole.closed == NGHTTP2_NO_ERROR);
  CHECK(broken.closed == NGHTTP2_INTERNAL_ERROR);
  CHECK(calls[2].channel == nullptr);
  CHECK(all.pending_bytes + all.unread_bytes == 0);
}

TEST_CASE_FIXTURE(routes_fixture, "a server without gRPC knows no method") {
  auto& x = client.unary("a");
  carry();
  CHECK(x.headers["grpc-status"] == "12");
}

TEST_CASE_FIXTURE(routes_fixture,
                  "half of the memory for streams stays for tokens") {
  cfg.routes.tokens = std::make_shared<token_file>(
    token_list{{"t", token_role::write, hash_of("t")}});
  all.pending_bytes += cfg.max_pending_bytes / 2;
  for (int i = 0; i < 20; ++i)
    send("GET /call", "", {{"authorization", "Bearer t"}});
  CHECK(calls.size() == 20);
  auto& stranger = send("GET /echo");
  CHECK(stranger.headers[":status"] == "429");
  CHECK(stranger.received.empty());
  std::string large(2 * guaranteed_bytes, 'x');
  CHECK(send("PUT /none", large, {{"authorization", "t"}}).headers[":status"]
        == "404");
}

TEST_CASE_FIXTURE(routes_fixture,
                  "a value that a call keeps counts until its answer") {
  kept_bytes = 100'000;
  auto& unread = send("PUT /call", "a");
  CHECK(all.pending_bytes > kept_bytes);
  channel().answer(text_answer(std::string(1 << 20, 'x')));
  carry();
  CHECK(!unread.closed);
  CHECK(all.pending_bytes < kept_bytes);
}
