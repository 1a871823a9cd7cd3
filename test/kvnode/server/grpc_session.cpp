// One client of gRPC. Only the last tests have sockets.

#include <caf/raft/http/http2_session.hpp>

#include "kvnode/server/support/http2_fixture.hpp"
#include "kvnode/server/support/http_fixture.hpp"

#include <caf/raft/http/grpc_text.hpp>

#include <doctest/doctest.h>

#include <algorithm>
#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

using namespace kvnode;
using kvnode::testing::grpc_client;
using kvnode::testing::grpc_framed;
using namespace std::chrono_literals;

namespace {

using grpc_events = std::vector<std::string>;

/// The last stream of a GOAWAY that refuses none.
constexpr auto all_streams = std::numeric_limits<int32_t>::max();

class grpc_fixture : public kvnode::testing::http2_fixture {
public:
  grpc_fixture() {
    cfg.open_grpc = [this](const grpc_head& head, call_channel& to) {
      token = head.token;
      needs_leader = head.needs_leader;
      return head.path == "/a/b" ? record(to) : nullptr;
    };
  }

  std::optional<std::string> token;
  bool needs_leader = false;
};

/// Sends a command, and answers when it has its outcome.
class writing_call final : public call {
public:
  explicit writing_call(call_channel& channel) : channel_(channel) {
    // nop
  }

  void on_message(std::string_view) override {
    channel_.ask(raft::request_kind::command, {}, {}, [this](auto& x) {
      channel_.send(to_string(x.code));
      channel_.finish(grpc_code::ok, {});
    });
  }

private:
  call_channel& channel_;
};

} // namespace

TEST_CASE("the texts of gRPC") {
  CHECK(parse_grpc_timeout("1990045u") == 1990045us);
  CHECK(parse_grpc_timeout("2760m") == 2760ms);
  CHECK(parse_grpc_timeout("2M") == 2min);
  for (auto x : {"", "S", "1", "-1S", "1s", "1.5S", "99999999H"})
    CHECK_FALSE(parse_grpc_timeout(x));
  CHECK(encode_grpc_message(" 1% of\nä ") == "%201%25 of%0A%C3%A4%20");
  CHECK(is_grpc_content("application/grpc+proto;x=y"));
  CHECK_FALSE(is_grpc_content("application/grpc-web"));
}

TEST_CASE_FIXTURE(grpc_fixture,
                  "a call gets its message, and ends by trailers") {
  auto& x = client.unary("hello", {{"token", "t"}, {"hasleader", "true"}});
  carry();
  CHECK(token == "t");
  CHECK(needs_leader);
  CHECK(calls.at(0).events == grpc_events{"hello", "<end>"});
  channel().send("wor", "ld");
  channel().finish(grpc_code::ok, {});
  channel().send("late");
  carry();
  CHECK(x.headers[":status"] == "200");
  CHECK(x.received == std::string{"\0\0\0\0\5world", 10});
  CHECK(x.trailers == grpc_client::fields{{"grpc-status", "0"}});
  CHECK(x.closed == NGHTTP2_NO_ERROR);
  CHECK(calls[0].channel == nullptr);
  CHECK(all.calls() == call_counts{{grpc_code::ok, 1}});
  CHECK(all.pending_bytes + all.unread_bytes == 0);
  // Nothing of it is left for the next call.
  client.unary("");
  carry();
  CHECK_FALSE(token);
  CHECK_FALSE(needs_leader);
}

TEST_CASE_FIXTURE(grpc_fixture, "messages are independent of frames") {
  auto& x = client.open();
  client.write(x, grpc_framed("a") + grpc_framed("") + grpc_framed("b"));
  for (auto byte : grpc_framed("slow")) {
    carry();
    client.write(x, {&byte, 1});
  }
  // More than the window of a stream.
  std::string large(cfg.limits.max_body + (500 << 10), 'x');
  client.write(x, grpc_framed(large) + grpc_framed("c"), true);
  carry();
  CHECK((calls.at(0).events
         == grpc_events{"a", "", "b", "slow", large, "c", "<end>"}));
}

TEST_CASE_FIXTURE(grpc_fixture, "the authority of a call may be a whole URL") {
  auto& x = client.open({{":authority", "http://127.0.0.1:2379"}});
  carry();
  CHECK(calls.size() == 1);
  CHECK(!x.closed);
}

TEST_CASE_FIXTURE(grpc_fixture, "a bad call is refused, and others go on") {
  auto status_for = [&](std::string_view bytes, bool is_last = false,
                        const char* path = "/a/b") {
    auto& x = client.open({{":path", path}});
    client.write(x, bytes, is_last);
    carry();
    CHECK(x.closed == NGHTTP2_NO_ERROR);
    return x.headers["grpc-status"] + " " + x.headers["grpc-message"];
  };
  CHECK(status_for("", false, "/a/%") == "12 unknown method /a/%25");
  CHECK(status_for({"\1\0\0\0\1x", 6}).starts_with("12 compressed"));
  CHECK(status_for({"\0\0\x20\0\1", 5})
        == "8 grpc: received message larger than max (2097153 vs. 2097152)");
  CHECK(status_for({"\0\0\0\0\2x", 6}, true).starts_with("13 "));
  for (auto& x : calls)
    CHECK(x.events.empty());
  auto& other = client.unary("", {{":method", "GET"}});
  client.ping();
  carry();
  CHECK(other.headers[":status"] == "404");
  CHECK(client.pongs == 1);
  CHECK(all.pending_bytes + all.unread_bytes == 0);
}

TEST_CASE_FIXTURE(grpc_fixture,
                  "a full stream stops its client, but no other") {
  auto& full = client.open();
  carry();
  std::string large(2 * cfg.max_unread_bytes, 'x');
  channel().send(large);
  CHECK(all.unread_bytes > large.size());
  CHECK_FALSE(channel().has_room());
  auto message = grpc_framed(std::string(100'000, 'x'));
  for (int i = 0; i < 20; ++i)
    client.write(full, message);
  auto& other = client.unary("a");
  carry();
  CHECK(calls[0].events.empty());
  CHECK(full.unsent.size() > 9 * message.size());
  CHECK(calls.at(1).events.front() == "a");
  channel(1).send("b");
  carry();
  CHECK(other.received == grpc_framed("b"));
  client.make_room(full, 4 << 20);
  carry();
  CHECK((full.received == grpc_framed(large)));
  CHECK(calls[0].events.size() == 21);
  CHECK(std::ranges::count(calls[0].events, "<room>") == 1);
}

TEST_CASE_FIXTURE(grpc_fixture,
                  "gRPC keeps the limits of all clients' memory") {
  auto& x = client.unary("a");
  carry();
  std::string large(2 * guaranteed_bytes, 'x');
  SUBCASE("answers") {
    all.unread_bytes += cfg.max_held_bytes + 1;
    auto& y = client.unary("b");
    carry();
    channel(0).send("small");
    // A stream has asked for room before its later messages.
    channel(0).send(large);
    channel(1).send(large);
    carry();
    CHECK(x.received == grpc_framed("small") + grpc_framed(large));
    CHECK(y.headers["grpc-status"] == "14");
  }
  SUBCASE("incomplete messages") {
    all.pending_bytes += cfg.max_pending_bytes;
    auto& y = client.open();
    client.write(y, grpc_framed(large).substr(0, large.size()));
    carry();
    CHECK(y.headers["grpc-status"] == "8");
  }
  SUBCASE("open calls") {
    all.pending_bytes += cfg.max_pending_bytes;
    for (int i = 0; i < 20; ++i)
      client.open();
    carry();
    CHECK(all.calls() == call_counts{{grpc_code::resource_exhausted, 5}});
  }
  SUBCASE("refused calls that pile up") {
    all.pending_bytes += 2 * cfg.max_pending_bytes;
    for (int i = 0; i < 10; ++i)
      client.open();
    carry();
    CHECK(!session.is_over());
    for (int i = 0; i < 10; ++i)
      client.open();
    carry();
    CHECK(session.is_over());
  }
  SUBCASE("clients without a token get half of it") {
    all.pending_bytes += cfg.max_pending_bytes / 2;
    auto send = [&] {
      auto& y = client.open();
      client.write(y, grpc_framed(large).substr(0, large.size()));
      carry();
      for (int i = 0; i < 20; ++i)
        client.open();
      carry();
    };
    SUBCASE("and others all") {
      send();
      CHECK(all.calls().empty());
    }
    SUBCASE("for messages and calls") {
      is_stranger = true;
      send();
      CHECK(all.calls() == call_counts{{grpc_code::resource_exhausted, 6}});
    }
  }
}

TEST_CASE_FIXTURE(grpc_fixture, "messages wait while their call wants none") {
  auto& x = client.open();
  carry();
  calls.at(0).wants_message = false;
  client.write(x, grpc_framed("a") + grpc_framed("b"), true);
  carry();
  CHECK(calls[0].events.empty());
  calls[0].wants_message = true;
  carry();
  CHECK(calls[0].events == grpc_events{"a", "b", "<end>"});
}

TEST_CASE_FIXTURE(
  grpc_fixture,
  "a client that does not read is not read from while memory is short") {
  client.unary("a");
  carry();
  channel().send("b");
  REQUIRE(session.go_on());
  CHECK(session.wants_input());
  all.unread_bytes += cfg.max_held_bytes + 1;
  CHECK(!session.wants_input());
  carry();
  CHECK(session.wants_input());
}

TEST_CASE_FIXTURE(grpc_fixture, "a stream whose client has stalled is ended") {
  auto& unread = client.unary("a");
  auto& unfinished = client.open();
  auto& quiet = client.open();
  client.write(unfinished, grpc_framed("abc").substr(0, 6));
  carry();
  channel().send(std::string(100'000, 'x'));
  carry();
  wait(cfg.stall_timeout - 1s);
  CHECK_FALSE((unread.closed || unfinished.closed));
  wait(10min);
  CHECK_FALSE(unread.closed);
  // Others need the memory.
  all.unread_bytes += cfg.max_held_bytes / 2;
  wait(cfg.stall_timeout);
  all.unread_bytes -= cfg.max_held_bytes / 2;
  CHECK(unread.closed == NGHTTP2_INTERNAL_ERROR);
  CHECK(unfinished.headers["grpc-status"] == "14");
  CHECK_FALSE(quiet.closed);
  CHECK(client.goaways.empty());
  CHECK(all.unread_bytes == 0);
}

TEST_CASE_FIXTURE(grpc_fixture, "a member that catches up keeps clients away") {
  auto is_behind = true;
  cfg.has_caught_up = [&] { return !is_behind; };
  client.unary("from an earlier connection");
  carry();
  CHECK(client.goaways.size() == 1);
  REQUIRE(calls.size() == 1);
  grpc_client other;
  http2_session later{cfg, all, all.of(0), *this};
  later.receive(other.take_output());
  CHECK(!later.go_on());
  CHECK(later.end_turn() < time + 1s);
  SUBCASE("until it has caught up") {
    is_behind = false;
    CHECK(later.go_on());
  }
  SUBCASE("but answers a probe") {
    auto& probe = other.request("GET /livez", false);
    later.receive(other.take_output());
    REQUIRE(later.go_on());
    other.feed(later.unsent());
    CHECK(probe.closed == NGHTTP2_NO_ERROR);
    CHECK(other.goaways.empty());
  }
}

TEST_CASE_FIXTURE(grpc_fixture, "a call can send its client away") {
  cfg.open_grpc = [this](const grpc_head&, call_channel& to) {
    to.send_client_away();
    return record(to);
  };
  auto& stream = client.open();
  carry();
  CHECK(client.goaways.size() == 1);
  CHECK_FALSE(stream.closed);
}

TEST_CASE_FIXTURE(grpc_fixture, "the end of a connection cancels its calls") {
  cfg.open_grpc = [this](const grpc_head&, call_channel& to) {
    to.count_as(3);
    return record(to);
  };
  grpc_client other;
  other.open();
  http2_session{cfg, all, all.of(0), *this}.receive(other.take_output());
  CHECK(all.calls_of(3).ended == call_counts{{grpc_code::canceled, 1}});
}

TEST_CASE_FIXTURE(grpc_fixture,
                  "a call that is given up at its deadline counts as failed") {
  cfg.open_grpc = [](const grpc_head&, call_channel& to) {
    to.count_as(3);
    return std::make_unique<writing_call>(to);
  };
  auto& early = client.unary("a", {{"grpc-timeout", "2S"}});
  auto& late = client.unary("b", {{"grpc-timeout", "2S"}});
  carry();
  wait(1s);
  client.cancel(early);
  carry();
  wait(980ms);
  SUBCASE("by a reset") {
    client.cancel(late);
    carry();
  }
  SUBCASE("by the end of its connection") {
    session.end_input();
  }
  CHECK(all.calls_of(3).ended
        == call_counts{{grpc_code::canceled, 1},
                       {grpc_code::deadline_exceeded, 1}});
}

TEST_CASE_FIXTURE(grpc_fixture, "calls are counted by method, code and time") {
  cfg.open_grpc = [this](const grpc_head&, call_channel& to) {
    to.count_as(3);
    return record(to);
  };
  client.unary("hello");
  auto& canceled = client.open();
  client.open();
  carry();
  wait(raft::latency_bound(2) - 1us);
  channel().send("hi");
  channel().finish(grpc_code::ok, {});
  wait(1min);
  client.cancel(canceled);
  carry();
  auto counts = all.calls_of(3);
  CHECK(counts.started == 3);
  CHECK(counts.ended
        == call_counts{{grpc_code::ok, 1}, {grpc_code::canceled, 1}});
  CHECK(counts.below[1] == 0);
  CHECK(counts.below[2] == 1);
  CHECK(counts.below[raft::latency_bounds - 1] == 1);
  CHECK(counts.below.back() == 2);
  CHECK(all.calls_of(2).started == 0);
  CHECK(all.totals().grpc_received_bytes == 5);
  CHECK(all.totals().grpc_sent_bytes == 2);
}

TEST_CASE_FIXTURE(grpc_fixture, "the group gives up soon after the client") {
  auto& x = client.unary("a", {{"grpc-timeout", "2S"}});
  client.unary("b", {{"grpc-timeout", "1H"}});
  carry();
  wait(500ms);
  calls[0].ask();
  calls[1].ask();
  CHECK(asked.at(0).time_left == 1600ms);
  CHECK(asked.at(1).time_left == 4900ms);
  wait(2s);
  // The client knows best when its time is over.
  CHECK(x.headers.empty());
  calls[0].at_end = [](call_channel& to) {
    to.ask(raft::request_kind::command, {}, {}, [](auto&) { FAIL("a reply"); });
  };
  client.cancel(x);
  carry();
  CHECK(asked.at(2).time_left == 4900ms);
  for (auto& y : asked)
    session.calls().on(y.id, raft::outcome{});
  CHECK(calls[0].events == grpc_events{"a", "<end>"});
  CHECK(calls[1].events == grpc_events{"b", "<end>", "<none>"});
}

TEST_CASE_FIXTURE(grpc_fixture,
                  "thousands of calls may be open and cancelled") {
  cfg.open_grpc = [](const grpc_head&, call_channel& to) {
    return std::make_unique<writing_call>(to);
  };
  std::vector<grpc_client::stream*> streams(3000);
  for (auto& x : streams)
    x = &client.unary("a");
  carry();
  CHECK(asked.size() == cfg.max_call_requests);
  for (size_t i = 0; i < 1500; ++i)
    client.cancel(*streams[i]);
  carry();
  // The group still has the work of the cancelled ones.
  CHECK(asked.size() == cfg.max_call_requests);
  for (size_t done = 0; done < asked.size(); carry())
    for (; done < asked.size(); ++done)
      session.calls().on(asked[done].id, raft::outcome{});
  CHECK(all.calls()
        == call_counts{{grpc_code::ok, 1500}, {grpc_code::canceled, 1500}});
  CHECK(streams.back()->received == grpc_framed("none"));
  CHECK(client.goaways.empty());
  CHECK(all.pending_bytes == 0);
}

TEST_CASE_FIXTURE(grpc_fixture, "an idle client is sent away in two steps") {
  wait(cfg.idle_timeout);
  CHECK(client.goaways == std::vector{all_streams});
  CHECK_FALSE(session.is_lingering());
  wait(cfg.linger);
  CHECK(session.is_lingering());
  time += cfg.linger;
  session.expire();
  CHECK(session.is_over());
}

TEST_CASE_FIXTURE(grpc_fixture,
                  "before a shutdown, a call sends its client away") {
  all.is_stopping = true;
  carry();
  CHECK(client.goaways.empty());
  client.unary("a");
  carry();
  CHECK(client.goaways == std::vector{all_streams});
  CHECK(calls.at(0).events == grpc_events{"a", "<end>"});
}

TEST_CASE_FIXTURE(grpc_fixture,
                  "a shutdown lets the calls that have begun end") {
  auto& begun = client.unary("a");
  auto& empty = client.open();
  carry();
  session.finish();
  auto& late = client.unary("b");
  carry();
  CHECK(client.goaways == std::vector{empty.id});
  CHECK(late.closed == NGHTTP2_REFUSED_STREAM);
  CHECK(empty.headers["grpc-status"] == "14");
  REQUIRE(calls.size() == 2);
  CHECK(calls[0].events.back() == "<stop>");
  CHECK_FALSE(session.is_lingering());
  session.answer_all();
  carry();
  CHECK(begun.headers["grpc-status"] == "14");
  CHECK(session.is_lingering());
}

TEST_CASE("the first bytes choose the protocol, also if they come in pieces") {
  using kvnode::testing::http_fixture;
  std::thread::id opened_on;
  http_settings cfg;
  cfg.threads = 2;
  cfg.open_grpc = [&](const grpc_head&, call_channel& to) {
    opened_on = std::this_thread::get_id();
    return std::make_unique<writing_call>(to);
  };
  std::thread::id routed_on;
  cfg.routes.gateway = [&](const http_request&) {
    routed_on = std::this_thread::get_id();
    return std::nullopt;
  };
  http_fixture server{cfg};
  grpc_client client;
  auto& x = client.unary("a");
  auto call_bytes = client.take_output();
  auto put = kvnode::testing::request("PUT", "/kv/a", "b");
  auto old = server.connect();
  auto socket = server.connect();
  old.send(put.substr(0, 1));
  socket.send(call_bytes.substr(0, 10));
  // When this is answered, the server has read the first pieces.
  server.connect().ask(put);
  CHECK(kvnode::testing::is(old.ask(put.substr(1)), 204));
  server.group().hold();
  socket.send(call_bytes.substr(10));
  auto held = server.await_held(1);
  // The I/O thread has handed the connection over.
  CHECK((opened_on != routed_on));
  server.stop();
  CHECK(server.all_taken());
  http_fixture::answer(held[0], {});
  client.feed(socket.rest());
  CHECK(x.received == grpc_framed("none"));
  CHECK(client.goaways == std::vector{x.id});
}

TEST_CASE("connections of gRPC beyond their limit are closed") {
  http_settings cfg;
  cfg.max_http2_connections = 1;
  cfg.open_grpc = [](const grpc_head&, call_channel& to) {
    return std::make_unique<writing_call>(to);
  };
  kvnode::testing::http_fixture server{cfg};
  grpc_client client;
  client.unary("a");
  auto call_bytes = client.take_output();
  server.group().hold();
  auto first = server.connect();
  first.send(call_bytes);
  auto held = server.await_held(1);
  auto second = server.connect();
  second.send(call_bytes);
  CHECK(second.rest().empty());
  kvnode::testing::http_fixture::answer(held[0], {});
}

TEST_CASE_FIXTURE(grpc_fixture,
                  "a message in pieces is written as the client takes it") {
  constexpr size_t size = 1'000'000;
  auto& x = client.unary("a");
  carry();
  auto written = std::make_shared<std::string>();
  channel().send_in_pieces(size, [written](std::string& to) {
    std::string piece(1000, static_cast<char>(written->size() / 1000));
    *written += piece;
    to += piece;
  });
  channel().finish(grpc_code::ok, {});
  carry();
  CHECK(written->size() < size / 10);
  CHECK(all.unread_bytes >= size);
  SUBCASE("to its end") {
    client.make_room(x, size);
    carry();
    CHECK(written->size() == size);
    CHECK((x.received == grpc_framed(*written)));
    CHECK(x.trailers["grpc-status"] == "0");
  }
  SUBCASE("until the client gives up") {
    client.cancel(x);
    carry();
  }
  CHECK(all.unread_bytes == 0);
  CHECK(written.use_count() == 1);
}

TEST_CASE_FIXTURE(grpc_fixture,
                  "a long message in pieces does not hold up other calls") {
  client.unary("a");
  carry();
  channel().send_in_pieces(40 * cfg.max_unread_bytes,
                           [](std::string& to) { to.append(1024, 'x'); });
  channel().finish(grpc_code::ok, {});
  auto& other = client.unary("b");
  carry();
  REQUIRE(calls.at(1).events == grpc_events{"b", "<end>"});
  channel(1).send("c");
  CHECK(channel(1).has_room());
  carry();
  CHECK(other.received == grpc_framed("c"));
}

TEST_CASE_FIXTURE(grpc_fixture, "unread streams do not stop other calls") {
  client.open();
  carry();
  channel().send(std::string(20 * cfg.max_unread_bytes, 'x'));
  auto& other = client.unary("a");
  carry();
  REQUIRE(calls.at(1).events == grpc_events{"a", "<end>"});
  channel(1).send("b");
  CHECK_FALSE(channel(1).has_room());
  carry();
  CHECK(other.received == grpc_framed("b"));
  // An answer in parts goes on, with one part at a time.
  CHECK(channel(1).has_room());
  // Events must wait, or one connection could take the memory of all.
  channel(1).announce_events();
  CHECK_FALSE(channel(1).has_room());
  carry();
}

TEST_CASE_FIXTURE(
  grpc_fixture,
  "a client that comes back during a shutdown may stay for a moment") {
  all.is_stopping = true;
  grpc_client again;
  http2_session second{cfg, all, all.of(0), *this};
  auto is_sent_away = [&] {
    again.unary("a");
    second.receive(again.take_output());
    while (second.go_on()) {
      again.feed(second.unsent());
      second.sent(second.unsent().size());
    }
    return !again.goaways.empty();
  };
  CHECK_FALSE(is_sent_away());
  time += 250ms;
  CHECK(is_sent_away());
}
