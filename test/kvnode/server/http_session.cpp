// One client of the HTTP server, without sockets. The test decides what time it
// is, what the client takes, and what the group answers.

#include <caf/raft/http/http_session.hpp>

#include "http/support/http_text.hpp"
#include "kvnode/support/fake_host.hpp"
#include "kvnode/support/route_text.hpp"

#include <doctest/doctest.h>

#include <fmt/format.h>

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

using namespace kvnode;
using http_testing::undated;
using namespace std::chrono_literals;

namespace {

class session_fixture : public kvnode::testing::fake_host {
public:
  session_fixture() {
    cfg.routes = kvnode::testing::routes_for(facts);
  }

  void receive(std::string_view text) {
    session.receive(text);
  }

  /// @returns What the client gets now, if it takes at most `most` bytes.
  std::string take(size_t most = std::string::npos) {
    std::string result;
    while (session.go_on() && result.size() < most) {
      auto part = session.unsent().substr(0, most - result.size());
      result += part;
      session.sent(part.size());
    }
    next = session.end_turn();
    return undated(result);
  }

  /// The group answers the request with this number, counted from 0.
  void reply(size_t number, const answer& with = {}) {
    raft::outcome result;
    result.answer = encode(with);
    session.calls().on(asked.at(number).id, result);
  }

  /// The same with a value of this size.
  void reply_value(size_t number, size_t size) {
    std::string value(size, 'x');
    answer found;
    found.kind = answer::kind_t::found;
    found.value = raft::as_bytes(value);
    reply(number, found);
  }

  /// @returns The time until the next deadline.
  raft::timespan left() const {
    return next - time;
  }

  void wait(raft::timespan x) {
    time += x;
    session.expire();
  }

  std::shared_ptr<server_facts> facts = kvnode::testing::usual_facts();
  raft::time_point next;
  http_session session{cfg, all, all.of(0), *this};
};

std::string get(std::string_view target) {
  return fmt::format("GET {} HTTP/1.1\r\nHost: x\r\n\r\n", target);
}

/// The header of a write.
std::string put(std::string_view lines) {
  return fmt::format("PUT /kv/a HTTP/1.1\r\nHost: x\r\n{}\r\n", lines);
}

bool is(std::string_view answer, int status) {
  return answer.starts_with(fmt::format("HTTP/1.1 {} ", status));
}

const auto gone = "HTTP/1.1 404 Not Found\r\n";

/// A request that is answered without the group: 204.
const auto options = "OPTIONS / HTTP/1.1\r\nHost: x\r\n\r\n";

answer not_found() {
  answer result;
  result.kind = answer::kind_t::not_found;
  return result;
}

} // namespace

TEST_CASE_FIXTURE(session_fixture,
                  "answers that are known at once wait for earlier ones") {
  receive(get("/kv/a") + options);
  CHECK(take().empty());
  REQUIRE(asked.size() == 1);
  CHECK(std::holds_alternative<ask_machine>(asked[0].what));
  reply(0, not_found());
  auto text = take();
  CHECK(text.starts_with(gone));
  CHECK(is(text.substr(text.rfind("HTTP/1.1 ")), 204));
  CHECK(all.totals().requests == 2);
  CHECK(all.answers()
        == answer_counts{{{http_method::get, 404}, 1},
                         {{http_method::options, 204}, 1}});
}

TEST_CASE_FIXTURE(session_fixture,
                  "pipelined reads run side by side, but each write alone") {
  auto write = put("Content-Length: 1\r\n") + "x";
  receive(write + write + get("/kv/a") + get("/kv/b") + write);
  take();
  REQUIRE(asked.size() == 1);
  reply(0);
  CHECK(is(take(), 204));
  REQUIRE(asked.size() == 2);
  reply(1);
  CHECK(is(take(), 204));
  // Both reads, but not the last write.
  REQUIRE(asked.size() == 4);
  // The client needs no answer to see that nothing follows.
  session.end_input();
  reply(2, not_found());
  reply(3, not_found());
  take();
  REQUIRE(asked.size() == 5);
  CHECK(all.pending_bytes == 0);
  reply(4);
  CHECK(is(take(), 204));
  CHECK(session.is_over());
}

TEST_CASE_FIXTURE(
  session_fixture,
  "a request that waits for earlier ones is dropped at the end") {
  receive(get("/kv/a") + put("Content-Length: 3\r\n") + "xyz");
  take();
  CHECK(all.pending_bytes == 3);
  session.finish();
  reply(0, not_found());
  auto last = take();
  CHECK(last.find("Connection: close\r\n") != std::string::npos);
  CHECK(asked.size() == 1);
  CHECK(all.pending_bytes == 0);
}

TEST_CASE_FIXTURE(session_fixture,
                  "the group has less time for a request than the client") {
  receive(get("/kv/a"));
  take();
  CHECK(asked.at(0).time_left == cfg.request_timeout - 100ms);
  CHECK(left() == cfg.request_timeout);
  // A deadline that has not passed changes nothing.
  wait(1s);
  CHECK(take().empty());
  wait(4s);
  CHECK(is(take(), 503));
  reply(0);
  CHECK(take().empty());
}

TEST_CASE_FIXTURE(session_fixture,
                  "a request has a limited time however it arrives") {
  for (auto c : get("/kv/a").substr(0, 10)) {
    receive({&c, 1});
    take();
    CHECK(left() <= cfg.receive_timeout);
    wait(cfg.receive_timeout / 10);
  }
  CHECK(is(take(), 408));
  CHECK(session.is_lingering());
}

TEST_CASE_FIXTURE(session_fixture,
                  "a connection beyond the limit gets 503 unless it probes") {
  session.serve_only_probe();
  SUBCASE("it sends only a part of a request") {
    receive("GET /livez");
    CHECK(take().empty());
    wait(cfg.linger);
  }
  SUBCASE("it is silent") {
    CHECK(take().empty());
    wait(cfg.linger);
  }
  SUBCASE("it announces a body") {
    receive("GET /livez HTTP/1.1\r\nHost: a\r\nContent-Length: 9\r\n\r\n");
  }
  SUBCASE("it asks for something else") {
    receive(get("/kv/livez"));
  }
  CHECK(is(take(), 503));
  CHECK(asked.empty());
  CHECK(session.is_lingering());
}

TEST_CASE_FIXTURE(session_fixture,
                  "nothing follows the answer that closes a connection") {
  session.refuse(error_answer(503, "overloaded", "too many connections"));
  session.refuse(bad_request("this port accepts only https"));
  auto text = take();
  CHECK(is(text, 503));
  CHECK(text.find("HTTP/1.1", 1) == text.npos);
  CHECK(session.is_lingering());
  session.refuse(bad_request("this port accepts only https"));
  CHECK(take().empty());
}

TEST_CASE_FIXTURE(session_fixture, "an idle connection is closed") {
  take();
  CHECK(left() == cfg.idle_timeout);
  wait(cfg.idle_timeout);
  CHECK(take().empty());
  CHECK(session.is_lingering());
  CHECK(left() == cfg.linger);
  wait(cfg.linger);
  CHECK(session.is_over());
}

TEST_CASE_FIXTURE(session_fixture,
                  "a request without a token is refused before its body") {
  token_entry writer{"writer", token_role::write, hash_of("secret")};
  cfg.routes.tokens = std::make_shared<token_file>(token_list{writer});
  auto put = [](std::string_view token) {
    return fmt::format("PUT /kv/a HTTP/1.1\r\nHost: x\r\nAuthorization: "
                       "Bearer {}\r\nContent-Length: 3\r\n\r\n",
                       token);
  };
  receive(put("secret"));
  CHECK(take().empty());
  receive("abc");
  CHECK(take().empty());
  CHECK(asked.size() == 1);
  reply(0);
  CHECK(is(take(), 204));
  // Answered at once, so the connection can go on.
  receive(put("guess") + "abc");
  auto text = take();
  CHECK(is(text, 401));
  CHECK(text.find("Connection: close") == text.npos);
  receive(put("guess"));
  text = take();
  CHECK(is(text, 401));
  CHECK(text.find("Connection: close") != text.npos);
  receive("abc" + get("/livez"));
  CHECK(take().empty());
  CHECK(session.is_lingering());
  CHECK(asked.size() == 1);
}

TEST_CASE_FIXTURE(session_fixture,
                  "requests wait while the client does not read") {
  receive(get("/kv/a") + get("/kv/b"));
  take();
  reply_value(0, cfg.max_unread_bytes);
  reply_value(1, cfg.max_unread_bytes);
  take(1);
  CHECK(all.unread_bytes.load() > 2 * cfg.max_unread_bytes);
  receive(get("/kv/c"));
  take(0);
  CHECK(asked.size() == 2);
  CHECK(take().size() > 2 * cfg.max_unread_bytes);
  CHECK(asked.size() == 3);
  CHECK(all.unread_bytes.load() == 0);
}

TEST_CASE_FIXTURE(session_fixture, "nothing is read while many requests wait") {
  std::string many;
  while (many.size() <= cfg.max_waiting_bytes + 10'000)
    many += get("/kv/a");
  receive(many);
  take();
  CHECK(asked.size() == cfg.max_open_requests);
  CHECK_FALSE(session.wants_input());
  // They continue when half of those in progress are answered.
  for (size_t i = 0; i < cfg.max_open_requests / 2 - 1; ++i)
    reply(i, not_found());
  take();
  CHECK(asked.size() == cfg.max_open_requests);
  reply(cfg.max_open_requests / 2 - 1, not_found());
  take();
  CHECK(asked.size() == cfg.max_open_requests * 3 / 2);
  for (size_t i = cfg.max_open_requests / 2; i < asked.size(); ++i) {
    reply(i, not_found());
    take();
  }
  CHECK(session.wants_input());
  CHECK(many.size() == asked.size() * get("/kv/a").size());
}

TEST_CASE_FIXTURE(session_fixture,
                  "nothing is read ahead while many requests of all wait") {
  std::string many;
  while (many.size() < 20'000)
    many += get("/kv/a");
  receive(many);
  take();
  CHECK(all.waiting_bytes.load() > 10'000);
  CHECK(session.wants_input());
  all.waiting_bytes += cfg.max_all_waiting_bytes / 2;
  CHECK_FALSE(session.wants_input());
  // What was accepted is answered, even beyond the limit.
  all.waiting_bytes += cfg.max_all_waiting_bytes / 2;
  for (size_t i = 0; i < asked.size(); ++i) {
    reply(i, not_found());
    REQUIRE(is(take(), 404));
  }
  CHECK(many.size() == asked.size() * get("/kv/a").size());
  CHECK(session.wants_input());
  CHECK(all.waiting_bytes.load() == cfg.max_all_waiting_bytes);
}

TEST_CASE("the waiting input of all clients is limited") {
  std::string requests;
  std::string lines;
  for (int i = 0; i < 500; ++i) {
    requests += options;
    lines += i < 200 ? "a:\r\n" : "";
  }
  std::string line(10'000, 'x');
  for (auto& text : {requests, "GET /" + line, "GET / HTTP/1.1\r\n" + lines,
                     put("Content-Length: 1\r\n" + lines),
                     put("Transfer-Encoding: chunked\r\n") + "1;" + line}) {
    CAPTURE(text.substr(0, 60));
    session_fixture client;
    auto others = client.cfg.max_all_waiting_bytes;
    client.all.waiting_bytes = others;
    // An ordinary request may still arrive in pieces.
    for (auto c : std::string_view{options})
      client.receive({&c, 1});
    CHECK(is(client.take(), 204));
    client.receive(text);
    auto answers = client.take();
    CHECK(is(answers.substr(answers.rfind("HTTP/1.1 ")), 429));
    CHECK(client.session.is_lingering());
    CHECK(client.all.waiting_bytes.load() == others);
  }
}

TEST_CASE("large headers leave room for the waiting input of others") {
  auto is_refused = [](const std::string& text) {
    session_fixture client;
    client.all.waiting_bytes = client.cfg.max_all_waiting_bytes / 2;
    client.receive(text);
    for (size_t i = 0; i < client.asked.size(); ++i) {
      client.reply(i, not_found());
      client.session.go_on();
    }
    return client.take().find(" 429 ") != std::string::npos;
  };
  auto with_cookie = [](size_t size) {
    return put("Content-Length: 1\r\nCookie: " + std::string(size, 'c')
               + "\r\n");
  };
  std::string reads;
  while (reads.size() < 30'000)
    reads += get("/kv/a");
  CHECK(is_refused(with_cookie(30'000)));
  CHECK_FALSE(is_refused(with_cookie(5'500)));
  CHECK_FALSE(is_refused(reads));
}

TEST_CASE_FIXTURE(session_fixture,
                  "answers that need no token are limited for all clients") {
  all.unread_bytes = cfg.max_held_bytes + 1;
  receive(get("/?main.js") + get("/?main.js") + get("/?main.js"));
  take(0);
  CHECK(all.totals().requests == 1);
  take();
  CHECK(all.totals().requests == 3);
}

TEST_CASE_FIXTURE(session_fixture,
                  "requests that are answered at once leave time for others") {
  std::string many;
  for (size_t i = 0; i < 2 * cfg.max_open_requests + 1; ++i)
    many += options;
  receive(many);
  for (size_t turn = 1; turn <= 2; ++turn) {
    take();
    CHECK(all.totals().requests == turn * cfg.max_open_requests);
    // The next turn follows at once.
    CHECK(left() == 0s);
    wait(0s);
  }
  take();
  CHECK(all.totals().requests == 2 * cfg.max_open_requests + 1);
  CHECK(left() == cfg.idle_timeout);
}

TEST_CASE_FIXTURE(session_fixture,
                  "a client that does not read is dropped, and sooner if it "
                  "goes on sending") {
  receive(get("/kv/a"));
  take();
  reply_value(0, 2 * cfg.max_unread_bytes);
  take(1);
  CHECK(left() == cfg.stall_timeout);
  wait(cfg.stall_timeout / 2);
  // It takes some.
  take(1);
  CHECK(left() == cfg.stall_timeout);
  receive(std::string(cfg.max_waiting_bytes + 1, 'x'));
  take(0);
  CHECK(left() == cfg.push_timeout);
  wait(cfg.push_timeout);
  CHECK(session.is_over());
}

TEST_CASE_FIXTURE(session_fixture,
                  "reads are refused while clients have too many unread "
                  "answers") {
  all.unread_bytes = cfg.max_held_bytes + 1;
  receive(get("/kv/a"));
  CHECK(is(take(), 429));
  receive(options);
  CHECK(is(take(), 204));
}

TEST_CASE_FIXTURE(
  session_fixture,
  "a body counts with its announced size until it has arrived") {
  receive(put("Content-Length: 1000\r\n"));
  take();
  CHECK(all.pending_bytes.load() == 1000);
  receive(std::string(999, 'x'));
  take();
  CHECK(all.pending_bytes.load() == 1000);
  receive("x");
  take();
  CHECK(asked.size() == 1);
  CHECK(all.pending_bytes.load() == 0);
  // The rest never comes.
  receive(put("Content-Length: 1000\r\n") + "x");
  reply(0);
  take();
  CHECK(all.pending_bytes.load() == 1000);
  wait(cfg.receive_timeout);
  CHECK(is(take(), 408));
  CHECK(all.pending_bytes.load() == 0);
}

TEST_CASE_FIXTURE(session_fixture,
                  "a body is refused while others take too much memory") {
  all.pending_bytes = cfg.max_pending_bytes - 1;
  receive(put("Content-Length: 1000000\r\n"));
  CHECK(take().empty());
  receive(std::string(1'000'000, 'x'));
  take();
  reply(0);
  CHECK(is(take(), 204));
  ++all.pending_bytes;
  // This one arrives at once.
  receive(put("Content-Length: 1\r\n") + "x");
  take();
  reply(1);
  CHECK(is(take(), 204));
  receive(put("Content-Length: 2\r\n") + "x");
  auto text = take();
  CHECK(is(text, 429));
  CHECK(text.find("Retry-After: 1\r\nConnection: close\r\n") != text.npos);
  CHECK(session.is_lingering());
  CHECK(asked.size() == 2);
  CHECK(all.pending_bytes.load() == cfg.max_pending_bytes);
}

TEST_CASE("a body takes no memory of those who have a token") {
  token_entry writer{"writer", token_role::write, hash_of("secret")};
  auto tokens = std::make_shared<token_file>(token_list{writer});
  for (std::string_view line : {"GET /livez", "PUT /health", "POST /",
                                "OPTIONS /kv/a", "PUT /kv/a?%"}) {
    CAPTURE(line);
    session_fixture stranger;
    stranger.cfg.routes.tokens = tokens;
    stranger.receive(fmt::format(
      "{} HTTP/1.1\r\nHost: x\r\nContent-Length: 1000\r\n\r\n", line));
    stranger.take();
    CHECK(stranger.all.pending_bytes.load() == 0);
  }
}

TEST_CASE_FIXTURE(session_fixture,
                  "a client that is gone keeps no memory for its body") {
  cfg.receive_timeout = 1h;
  receive(put("Content-Length: 1000\r\n"));
  take();
  wait(cfg.pause_timeout - 1s);
  receive("x");
  CHECK(take().empty());
  CHECK(left() == cfg.pause_timeout);
  wait(cfg.pause_timeout - 1s);
  CHECK(take().empty());
  CHECK(all.pending_bytes.load() == 1000);
  wait(1s);
  CHECK(is(take(), 408));
  CHECK(all.pending_bytes.load() == 0);
}

TEST_CASE_FIXTURE(session_fixture,
                  "a body in chunks counts with what has arrived of it") {
  auto chunk = fmt::format("{:x}\r\n{}\r\n", 5000, std::string(5000, 'x'));
  receive(put("Transfer-Encoding: chunked\r\n") + chunk);
  CHECK(take().empty());
  CHECK(all.pending_bytes.load() >= 5000);
  CHECK(all.pending_bytes.load() <= 10'000);
  all.pending_bytes += cfg.max_pending_bytes;
  receive(chunk + chunk);
  CHECK(is(take(), 429));
  CHECK(all.pending_bytes.load() == cfg.max_pending_bytes);
  CHECK(asked.empty());
}

TEST_CASE_FIXTURE(
  session_fixture,
  "a value that waits for the version of its key counts until the answer") {
  auto over = put("If-Match: \"1\", \"2\"\r\nContent-Length: 100\r\n")
              + std::string(100, 'x');
  receive(over + over);
  take();
  // The second request waits, and counts as input.
  REQUIRE(asked.size() == 1);
  CHECK(all.pending_bytes.load() == 200);
  raft::outcome refused;
  refused.code = raft::errc::overloaded;
  session.calls().on(asked[0].id, refused);
  CHECK(is(take(), 429));
  REQUIRE(asked.size() == 2);
  CHECK(all.pending_bytes.load() == 100);
  answer found;
  found.kind = answer::kind_t::found;
  found.version = version_t{2};
  reply(1, found);
  take();
  REQUIRE(asked.size() == 3);
  CHECK(all.pending_bytes.load() == 100);
  reply(2);
  take();
  CHECK(all.pending_bytes.load() == 0);
  all.pending_bytes = cfg.max_pending_bytes;
  receive(over);
  auto text = take();
  CHECK(is(text, 429));
  CHECK(text.find("Connection: close") == text.npos);
}

TEST_CASE_FIXTURE(session_fixture,
                  "a client that has finished sending gets its answers") {
  receive(get("/kv/a"));
  session.end_input();
  CHECK(take().empty());
  CHECK_FALSE(session.wants_input());
  reply(0, not_found());
  CHECK(take().starts_with(gone));
  CHECK(session.is_over());
}

TEST_CASE_FIXTURE(session_fixture,
                  "a shutdown gives the gateway's clients no foreign error") {
  cfg.routes.gateway = [](const http_request&) -> std::optional<plan> {
    return plan{text_answer("for the gateway")};
  };
  receive("POST /v3/kv/range HTTP/1.1\r\nHost: a\r\nContent-Length: 2\r\n\r\n");
  REQUIRE(take() == "");
  session.finish();
  CHECK(take() == "");
  CHECK((session.is_lingering() || session.is_over()));
}

TEST_CASE_FIXTURE(session_fixture,
                  "the last answer before a shutdown says so") {
  receive(get("/kv/a") + get("/kv/b"));
  session.finish();
  receive(get("/kv/c"));
  take();
  reply(1, not_found());
  reply(0, not_found());
  auto text = take();
  auto end = text.find("Connection: close\r\n");
  CHECK(end != text.npos);
  CHECK(text.find(gone, 1) < end);
  CHECK(asked.size() == 2);
  CHECK(session.is_lingering());
}

TEST_CASE_FIXTURE(session_fixture,
                  "before a shutdown clients are served and then sent away") {
  all.is_stopping = true;
  receive(get("/kv/a") + "GET /kv/b");
  reply(0, not_found());
  CHECK(take().find("Connection: close") == std::string::npos);
  receive(" HTTP/1.1\r\nHost: x\r\n\r\n" + get("/livez") + get("/readyz"));
  raft::status_report healthy;
  healthy.value.leader = raft::server_id{1};
  reply(1, not_found());
  CHECK(is(take(), 404));
  session.calls().on(asked.at(2).id, healthy);
  CHECK(is(take(), 200));
  session.calls().on(asked.at(3).id, healthy);
  auto last = take();
  CHECK(is(last, 503));
  CHECK(last.find("\"stopping\"") != last.npos);
  CHECK(last.find("Retry-After: 1\r\nConnection: close\r\n") != last.npos);
  CHECK(session.is_lingering());
}

TEST_CASE_FIXTURE(session_fixture,
                  "an answer without the group announces a shutdown, too") {
  all.is_stopping = true;
  receive(options + get("/"));
  auto both = take();
  auto second = both.rfind("HTTP/1.1 ");
  REQUIRE(second > 0);
  CHECK(both.find("Connection: close") > second);
  CHECK(both.find("Connection: close") != both.npos);
  CHECK(session.is_lingering());
}

TEST_CASE_FIXTURE(
  session_fixture,
  "a member is not ready before its jobs have heard of the leader") {
  facts->has_caught_up = false;
  receive(get("/readyz"));
  raft::status_report healthy;
  healthy.value.leader = raft::server_id{1};
  session.calls().on(asked.at(0).id, healthy);
  CHECK(take().find("\"catching_up\"") != std::string::npos);
}

TEST_CASE_FIXTURE(session_fixture, "explain names unread answers of others") {
  for (auto is_full : {false, true}) {
    all.unread_bytes = is_full ? cfg.max_held_bytes + 1 : 0;
    receive(get("/explain"));
    take();
    session.calls().on(asked.back().id, raft::status_report{});
    CHECK((take().find("answers_unread") != std::string::npos) == is_full);
  }
}

TEST_CASE_FIXTURE(session_fixture,
                  "metrics need the status of the member first") {
  receive(get("/metrics"));
  take();
  REQUIRE(std::holds_alternative<ask_status>(asked.at(0).what));
  session.calls().on(asked[0].id, raft::status_report{});
  CHECK(take().empty());
  std::get<ask_work>(asked.at(1).what).run();
  session.calls().on(asked[1].id, raft::outcome{});
  CHECK(take().find("\nraft_term 0\n") != std::string::npos);
}

TEST_CASE("only checks of the member's state need an answer soon") {
  auto time_for = [](std::string_view target) {
    session_fixture busy;
    busy.receive(get(target));
    busy.take();
    return busy.left();
  };
  http_settings cfg;
  for (auto target : {"/status", "/members", "/readyz", "/health"})
    CHECK(time_for(target) == cfg.status_timeout);
  for (auto target : {"/metrics", "/explain", "/livez", "/health?live"})
    CHECK(time_for(target) == cfg.request_timeout);
}

TEST_CASE("if some origins are allowed, every answer depends on the origin") {
  for (std::string allowed : {"", "*", "http://a"})
    for (auto origin : {"", "Origin: http://a\r\n", "Origin: http://b\r\n"})
      for (auto line : {"GET /kv/a", "GET /?main.js", "OPTIONS /kv/a",
                        "BREW /kv/a", "GET x", "nonsense"}) {
        auto text = fmt::format("{} HTTP/1.1\r\nHost: x\r\n{}\r\n", line,
                                origin);
        CAPTURE(allowed);
        CAPTURE(text);
        session_fixture client;
        if (!allowed.empty())
          client.cfg.routes.origins.allowed = {allow_origin(allowed)};
        client.receive(text);
        if (!client.asked.empty())
          client.reply(0, not_found());
        auto answer = client.take();
        auto at = answer.find("\r\nVary: Origin\r\n");
        CHECK((at == answer.npos) == allowed.empty());
        CHECK(at == answer.rfind("\r\nVary: Origin\r\n"));
      }
}

TEST_CASE_FIXTURE(session_fixture, "the steps of a request share its time") {
  receive(put("If-Match: \"1\", \"2\"\r\nContent-Length: 1\r\n") + "x");
  wait(2s);
  session.calls().on(asked.at(0).id, kvnode::testing::key_found(2));
  CHECK(asked.at(1).time_left == asked[0].time_left - 2s);
  take();
  CHECK(left() == cfg.request_timeout - 2s);
  wait(left());
  CHECK(is(take(), 504));
}

TEST_CASE(
  "the unread rest of an answer takes about as much memory as it counts") {
  for (size_t piece : {1'000, 300'000, 999'990}) {
    caf::raft::admin::byte_queue x{std::string(999'999, 'a') + 'z'};
    while (x.size() > piece) {
      x.take(piece);
      REQUIRE(x.rest().back() == 'z');
      REQUIRE(x.text.capacity() <= 4 * x.size());
    }
  }
}
