// The client with real sockets. The test plays the members.

#include "kvctl/http/http_client.hpp"

#include <doctest/doctest.h>

#include <arpa/inet.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <chrono>
#include <future>
#include <string>
#include <string_view>

using namespace kvctl;
using namespace std::chrono_literals;

namespace {

bool is_readable(int fd, std::chrono::milliseconds limit) {
  pollfd entry{fd, POLLIN, 0};
  return ::poll(&entry, 1, static_cast<int>(limit.count())) == 1;
}

/// A port on loopback, with one connection at a time.
class played_member {
public:
  played_member() {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    auto* generic = reinterpret_cast<sockaddr*>(&address);
    socklen_t size = sizeof(address);
    REQUIRE(::bind(listener_, generic, size) == 0);
    REQUIRE(::listen(listener_, 8) == 0);
    REQUIRE(::getsockname(listener_, generic, &size) == 0);
    at = {"127.0.0.1", ntohs(address.sin_port)};
  }

  played_member(const played_member&) = delete;
  played_member& operator=(const played_member&) = delete;

  ~played_member() {
    ::close(client_);
    ::close(listener_);
  }

  bool has_new_connection() const {
    return is_readable(listener_, 0s);
  }

  void accept() {
    REQUIRE(is_readable(listener_, 30s));
    if (client_ >= 0)
      ::close(client_);
    client_ = ::accept(listener_, nullptr, nullptr);
  }

  /// Receives a request without a body, and answers it.
  std::string serve(const std::string& header = {}) const {
    std::string result;
    for (char c = 0; !result.ends_with("\r\n\r\n"); result += c) {
      REQUIRE(is_readable(client_, 30s));
      REQUIRE(::recv(client_, &c, 1, 0) == 1);
    }
    auto answer = "HTTP/1.1 204 No Content\r\n" + header + "\r\n";
    ::send(client_, answer.data(), answer.size(), MSG_NOSIGNAL);
    return result;
  }

  void say(std::string_view text) const {
    ::send(client_, text.data(), text.size(), MSG_NOSIGNAL);
  }

  endpoint at;

private:
  int listener_ = ::socket(AF_INET, SOCK_STREAM, 0);
  int client_ = -1;
};

const request a_probe{.target = "/health", .is_probe = true};
const time_limits patient{30s, 30s, 30s};

} // namespace

TEST_CASE("a request uses the connection of its probe, if that stays open") {
  for (auto stays_open : {true, false}) {
    played_member member;
    auto end = std::async(std::launch::async, [&] {
      http_client client{credentials{}};
      client.send(member.at, a_probe, patient);
      return client.send(member.at, {.target = "/kv/a"}, patient);
    });
    member.accept();
    auto probe = member.serve(stays_open ? "" : "Connection: close\r\n");
    CHECK(probe.find("close") == probe.npos);
    if (!stays_open)
      member.accept();
    CHECK(member.serve().starts_with("GET /kv/a "));
    CHECK(end.get().status == 204);
    CHECK_FALSE(member.has_new_connection());
  }
}

TEST_CASE("the favorite keeps its probe, and others are asked if it is late") {
  for (auto is_late : {true, false}) {
    played_member other;
    played_member favorite;
    auto limits = patient;
    limits.favorite = 1;
    limits.head_start = is_late ? 1ms : 30s;
    auto end = std::async(std::launch::async, [&] {
      return http_client{credentials{}}.send_to_all({other.at, favorite.at},
                                                    a_probe, limits);
    });
    favorite.accept();
    if (is_late)
      other.accept();
    favorite.serve();
    REQUIRE(end.wait_for(20s) == std::future_status::ready);
    CHECK(end.get().at(1).status == 204);
    CHECK_FALSE(favorite.has_new_connection());
    CHECK_FALSE(other.has_new_connection());
  }
}

TEST_CASE("the parts of a stream are handed over before it ends") {
  played_member member;
  std::promise<void> has_first;
  std::string text;
  request asked{.target = "/kv?watch"};
  asked.listen = [&](std::string_view part) {
    text += part;
    if (!part.empty() && text == "one")
      has_first.set_value();
    return text != "onetwo";
  };
  auto end = std::async(std::launch::async, [&] {
    return http_client{credentials{}}.send(member.at, asked, patient);
  });
  member.accept();
  member.say("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n3\r\none");
  REQUIRE(has_first.get_future().wait_for(30s) == std::future_status::ready);
  member.say("\r\n3\r\ntwo\r\n");
  CHECK(end.get().status == 200);
  CHECK(text == "onetwo");
}

TEST_CASE("a numeric address needs no name server") {
  played_member member;
  auto end = http_client{credentials{}}.send(member.at, a_probe,
                                             {0ms, 0ms, 0ms});
  CHECK(end.kind == reply::kind_t::not_sent);
  CHECK(end.problem.find("name server") == end.problem.npos);
}
