// Reads that the threads for HTTP look up themselves.

#include "kvnode/service/store_service.hpp"

#include "kvnode/server/support/http_fixture.hpp"

#include <doctest/doctest.h>

#include <memory>
#include <string>

using namespace kvnode;
using namespace kvnode::testing;

namespace {

http_settings looking_up(const std::shared_ptr<kv_content>& content) {
  http_settings result;
  result.threads = 2;
  result.max_on_io_thread = 0;
  auto look_up = [content](std::string_view key, raft::bytes& value) {
    return content->find(key, value);
  };
  add_store_service(result, {.changes = content, .look_up = look_up});
  return result;
}

/// The state of this member. The group keeps all requests until the test
/// answers them.
struct reading_server {
  std::shared_ptr<kv_content> content = std::make_shared<kv_content>();
  kv_store store{content};
  http_fixture http{looking_up(content)};

  reading_server() {
    http.group().hold();
  }

  void put(uint64_t index, std::string_view key, std::string_view value) {
    store.apply(
      raft::index_t{index},
      encode(command{command::op_t::put, key, raft::as_bytes(value), {}}));
  }

  static void answer(const held_request& request, raft::errc code,
                     const std::string& text = {}) {
    raft::outcome_batch reply;
    reply.outcomes.push_back({request.id, code, {}, {}, text, {}});
    raft::post_from_outside(request.reply_to, std::move(reply));
  }
};

} // namespace

TEST_CASE("reads that arrive together share a barrier, and see the state when "
          "it is reached") {
  reading_server server;
  server.put(1, "a", "old");
  auto client = server.http.connect();
  client.send(request("GET", "/kv/a") + request("GET", "/kv/b")
              + request("HEAD", "/kv/a"));
  auto held = server.http.await_held(1);
  CHECK(held[0].kind == raft::request_kind::barrier);
  CHECK(held[0].payload.empty());
  CHECK(held[0].time_left > raft::timespan{});
  CHECK_FALSE(client.readable());
  server.put(2, "a", "new");
  server.answer(held[0], raft::errc::none);
  auto found = client.answer();
  CHECK(found.find("ETag: \"2\"\r\n") != std::string::npos);
  CHECK(found.ends_with("\r\n\r\nnew"));
  CHECK(client.answer().starts_with("HTTP/1.1 404 "));
  CHECK(client.answer(true).starts_with("HTTP/1.1 200 "));
}

TEST_CASE(
  "reads that accept a lease have their own barrier, and show its stamp") {
  reading_server server;
  server.put(9, "a", "new");
  auto client = server.http.connect();
  client.send(request("GET", "/kv/a")
              + request("GET", "/kv/a?consistency=lease"));
  auto held = server.http.await_held(2);
  CHECK(held[0].mode.kind == raft::read_as::kind::linearizable);
  CHECK(held[1].mode.kind == raft::read_as::kind::lease);
  for (auto& x : held) {
    CHECK(x.kind == raft::request_kind::barrier);
    raft::read_as::stamp stamp{raft::index_t{8}, raft::timespan{1},
                               x.mode.kind};
    raft::post_from_outside(
      x.reply_to, raft::outcome_batch{{{.id = x.id, .stamp = stamp}}});
  }
  CHECK(client.answer().find("Raft-") == std::string::npos);
  CHECK(
    client.answer().find("Raft-Read: lease\r\nRaft-Index: 9\r\nRaft-Age: 1\r\n")
    != std::string::npos);
}

TEST_CASE("a read fails if the group cannot confirm that it may be answered") {
  reading_server server;
  server.put(1, "a", "old");
  auto client = server.http.connect();
  client.send(request("GET", "/kv/a") + request("GET", "/kv/b"));
  server.answer(server.http.await_held(1)[0], raft::errc::no_leader);
  for (int i = 0; i < 2; ++i) {
    auto refused = client.answer();
    CHECK(refused.starts_with("HTTP/1.1 503 "));
    CHECK(refused.find("old") == std::string::npos);
  }
}

TEST_CASE("a read that fails has the reason that the group gives") {
  reading_server server;
  auto client = server.http.connect();
  client.send(request("GET", "/kv/a") + request("GET", "/kv?prefix=a"));
  for (auto& x : server.http.await_held(2))
    server.answer(x, raft::errc::overloaded, "the machine is slow");
  for (int i = 0; i < 2; ++i) {
    auto refused = client.answer();
    CHECK(refused.starts_with("HTTP/1.1 429 "));
    CHECK(refused.find("the machine is slow") != std::string::npos);
  }
}

TEST_CASE("lists, and reads of this member's own copy, are for the group") {
  reading_server server;
  auto client = server.http.connect();
  client.send(request("GET", "/kv/a?consistency=local")
              + request("GET", "/kv?prefix=a"));
  for (auto& x : server.http.await_held(2))
    CHECK_FALSE(x.payload.empty());
}

TEST_CASE("a conditional write can begin with a read of this kind") {
  reading_server server;
  server.put(7, "a", "old");
  auto client = server.http.connect();
  client.send(request("PUT", "/kv/a", "new", "If-Match: \"5\", \"7\"\r\n"));
  server.answer(server.http.await_held(1)[0], raft::errc::none);
  auto write = server.http.await_held(2)[1];
  CHECK(write.kind == raft::request_kind::command);
  auto cmd = decode_command(write.payload);
  REQUIRE(cmd);
  CHECK(cmd->only == condition{condition::kind_t::version, version_t{7}});
}

TEST_CASE("a read of a long key waits at the group, which counts its memory") {
  reading_server server;
  auto client = server.http.connect();
  client.send(request("GET", "/kv/" + std::string(1000, 'k')));
  CHECK(server.http.await_held(1)[0].kind == raft::request_kind::query);
}

TEST_CASE(
  "a key that is deleted after the barrier has the stamp of that entry") {
  reading_server server;
  server.store.enter_version(2);
  server.put(1, "a", "old");
  auto client = server.http.connect();
  client.send(request("GET", "/kv/a?consistency=linearizable"));
  auto held = server.http.await_held(1);
  server.store.apply(raft::index_t{2},
                     encode(command{command::op_t::del, "a", {}, {}}));
  server.answer(held[0], raft::errc::none);
  auto found = client.answer();
  CHECK(found.starts_with("HTTP/1.1 404 "));
  CHECK(found.find("Raft-Index: 2\r\n") != std::string::npos);
}
