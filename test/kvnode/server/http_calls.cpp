// Calls by HTTP/1.1, without sockets, and what calls of all protocols share.

#include "http/support/http_text.hpp"
#include "kvnode/support/fake_host.hpp"

#include <caf/raft/http/http_session.hpp>

#include <doctest/doctest.h>

#include <fmt/format.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

using namespace kvnode;
using namespace std::chrono_literals;

namespace {

using call_events = std::vector<std::string>;

/// Serves `/write`, `/read` and `/both` by calls.
class calls_fixture : public kvnode::testing::fake_host {
public:
  calls_fixture() {
    cfg.routes.gateway = [this](const http_request& x) -> std::optional<plan> {
      if (x.target != "/write" && x.target != "/read" && x.target != "/both")
        return std::nullopt;
      plan result;
      result.open = [this](auto& to) { return record(to); };
      result.may_write = x.target != "/read";
      result.may_be_large = x.target != "/write";
      result.needs_body = true;
      return result;
    };
  }

  void post(std::string_view target = "/write") {
    session.receive(fmt::format(
      "POST {} HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\n{{}}", target));
  }

  /// @returns What the client gets now, if it reads.
  std::string take(bool reads = true) {
    std::string result;
    while (session.go_on() && reads) {
      result += session.unsent();
      session.sent(session.unsent().size());
    }
    next = session.end_turn();
    return http_testing::undated(result);
  }

  void wait(raft::timespan x) {
    time += x;
    session.expire();
  }

  void reply(size_t number) {
    session.calls().on(asked.at(number).id, raft::outcome{});
  }

  call_channel& channel(size_t number = 0) {
    REQUIRE(calls.at(number).channel != nullptr);
    return *calls[number].channel;
  }

  raft::time_point next;
  http_session session{cfg, all, all.of(0), *this};
};

std::string whole_answer(std::string_view body) {
  return fmt::format("HTTP/1.1 200 OK\r\nContent-Type: application/json\r\n"
                     "Content-Length: {}\r\n\r\n{}",
                     body.size(), body);
}

const std::string stream_head = "HTTP/1.1 200 OK\r\nContent-Type: a/b\r\n"
                                "X-Accel-Buffering: no\r\n"
                                "Transfer-Encoding: chunked\r\n\r\n";

} // namespace

TEST_CASE_FIXTURE(calls_fixture,
                  "calls are answered in the order of requests") {
  post("/read");
  post("/read");
  post();
  // The write waits for the reads.
  REQUIRE(calls.size() == 2);
  CHECK(calls[0].events == call_events{"{}", "<end>"});
  channel(1).answer(json_answer("2"));
  CHECK(take().empty());
  CHECK(calls[1].channel == nullptr);
  channel(0).answer(json_answer("1"));
  channel(0).answer(json_answer("again"));
  CHECK(take() == whole_answer("1") + whole_answer("2"));
  CHECK(calls.size() == 3);
  CHECK(all.answers() == answer_counts{{{http_method::post, 200}, 2}});
}

TEST_CASE_FIXTURE(calls_fixture,
                  "a request that had to wait is checked again") {
  post();
  post("/read");
  cfg.routes.gateway = [](const http_request&) {
    return plan{error_answer(401, "unauthorized", "the token is withdrawn")};
  };
  channel().answer(json_answer("1"));
  CHECK(take().find("HTTP/1.1 401") != std::string::npos);
  CHECK(calls.size() == 1);
}

TEST_CASE_FIXTURE(calls_fixture, "each message of a stream is one chunk") {
  post();
  channel().begin_stream("a/b");
  CHECK(take() == stream_head);
  is_changed = false;
  channel().send("0123456789", "\n");
  channel().send("");
  CHECK(is_changed);
  CHECK(take() == "b\r\n0123456789\n\r\n");
  CHECK(next == raft::time_point::max());
  channel().finish(grpc_code::ok, {});
  channel().send("late");
  CHECK(take() == "0\r\n\r\n");
  post();
  CHECK(calls.size() == 2);
}

TEST_CASE_FIXTURE(calls_fixture, "a stream waits for the answers before it") {
  cfg.max_unread_bytes = 1000;
  post("/read");
  post("/read");
  channel(1).begin_stream("a/b");
  std::string large(1000, 'x');
  channel(1).send(large);
  CHECK_FALSE(channel(1).has_room());
  CHECK(take().empty());
  channel(0).answer(json_answer("1"));
  CHECK(take() == whole_answer("1") + stream_head + "3e8\r\n" + large + "\r\n");
  CHECK(all.unread_bytes == 0);
}

TEST_CASE_FIXTURE(calls_fixture, "a stream for HTTP/1.0 ends its connection") {
  session.receive("GET /read HTTP/1.0\r\nConnection: keep-alive\r\n\r\n");
  channel().begin_stream("a/b");
  channel().send("text");
  channel().finish(grpc_code::ok, {});
  CHECK(take()
        == "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Type: a/b\r\n"
           "X-Accel-Buffering: no\r\n\r\ntext");
  CHECK(session.is_lingering());
}

TEST_CASE_FIXTURE(calls_fixture, "a stream for HEAD ends with its head") {
  session.receive("HEAD /read HTTP/1.1\r\nHost: x\r\n\r\n");
  channel().begin_stream("a/b");
  channel().send("text");
  CHECK(take() == stream_head);
  CHECK(calls[0].channel == nullptr);
}

TEST_CASE_FIXTURE(calls_fixture, "a stream goes on when its client has read") {
  post();
  channel().send(std::string(cfg.max_unread_bytes, 'x'));
  CHECK(all.unread_bytes > cfg.max_unread_bytes);
  CHECK_FALSE(channel().has_room());
  take(false);
  CHECK(next == time + cfg.stall_timeout);
  take();
  CHECK(calls[0].events.back() == "<end>");
  CHECK(next == time);
  take();
  CHECK(calls[0].events.back() == "<room>");
}

TEST_CASE_FIXTURE(
  calls_fixture, "a stream waits for its reader until others need the memory") {
  post();
  channel().send("unread");
  take(false);
  wait(10min);
  take(false);
  CHECK(!session.is_over());
  SUBCASE("others need the memory") {
    all.unread_bytes += cfg.max_held_bytes / 2;
    wait(cfg.stall_timeout);
  }
  SUBCASE("the reader never comes back") {
    wait(cfg.patience);
  }
  CHECK(session.is_over());
}

TEST_CASE_FIXTURE(
  calls_fixture, "only the requests of a call to the group have a time limit") {
  post();
  wait(24h);
  CHECK(take().empty());
  calls[0].ask();
  channel().set_alarm(1s);
  channel().set_alarm(1h);
  take();
  CHECK(next == time + cfg.request_timeout);
  wait(cfg.request_timeout);
  reply(0);
  take();
  wait(next - time);
  CHECK(calls[0].events
        == call_events{"{}", "<end>", "<outcome_unknown>", "<alarm>"});
  std::vector<bool> missing;
  auto note = [&](const raft::status* x) { missing.push_back(x == nullptr); };
  channel().ask(ask_status{}, note);
  channel().ask(ask_status{.is_urgent = true}, note);
  take();
  CHECK(next == time + cfg.status_timeout);
  wait(cfg.status_timeout);
  CHECK(missing == std::vector{true});
  wait(cfg.request_timeout);
  CHECK(missing == std::vector{true, true});
}

TEST_CASE_FIXTURE(calls_fixture,
                  "a client that has closed gets only the answers under way") {
  post();
  calls[0].ask();
  session.end_input();
  take();
  CHECK_FALSE(session.is_over());
  reply(0);
  SUBCASE("the call answers") {
    channel().answer(json_answer("1"));
    CHECK(take() == whole_answer("1"));
  }
  SUBCASE("the call goes on waiting") {
    CHECK(take().empty());
  }
  CHECK(session.is_over());
}

TEST_CASE_FIXTURE(calls_fixture, "calls hear that the member stops") {
  post();
  calls[0].ask();
  session.finish();
  CHECK(take().empty());
  session.answer_all();
  CHECK(calls[0].events
        == call_events{"{}", "<end>", "<stop>", "<outcome_unknown>"});
  CHECK(take().starts_with("HTTP/1.1 503 "));
  CHECK(session.is_lingering());
}

TEST_CASE_FIXTURE(calls_fixture,
                  "a call without a token gets only a small body") {
  cfg.routes.tokens = std::make_shared<token_file>(token_list{});
  auto head = [](size_t size) {
    return fmt::format(
      "POST /write HTTP/1.1\r\nHost: x\r\nContent-Length: {}\r\n\r\n", size);
  };
  session.receive(head(4));
  session.receive("wo");
  session.receive("rd");
  CHECK(calls.at(0).events.front() == "word");
  channel().answer(json_answer("1"));
  CHECK(take() == whole_answer("1"));
  session.receive(head(5000));
  CHECK(take().starts_with("HTTP/1.1 401 "));
  CHECK(calls.size() == 1);
}

TEST_CASE_FIXTURE(calls_fixture, "only writes begin while much is unread") {
  all.unread_bytes += cfg.max_held_bytes + 1;
  for (const auto* target : {"/read", "/both"}) {
    post(target);
    CHECK(take().starts_with("HTTP/1.1 429"));
  }
  post("/write");
  CHECK(calls.size() == 1);
}
