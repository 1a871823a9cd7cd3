#include "fixtures/net_sockets.hpp"
#include "fixtures/net_support.hpp"
#include "fixtures/tls_support.hpp"

#include "caf/raft/net/outgoing_connection.hpp"

#include <doctest/doctest.h>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <cerrno>
#include <string>
#include <utility>
#include <vector>

using namespace caf::raft;
using namespace net;

namespace {

/// Long enough for a handshake on a slow machine.
const tcp_settings patient{.handshake = patience};

/// For tests that wait for a handshake to time out.
const tcp_settings hasty{.handshake = std::chrono::milliseconds(50)};

/// The test decides whether the server admits a connection.
struct two_sides : two_transports {
  explicit two_sides(const tcp_settings& accepting = patient,
                     const tcp_settings& connecting = patient)
    : two_transports(accepting, connecting) {
    // nop
  }

  outgoing_connection_actor connect() {
    return client->connect(address, hello_of_1(), owner);
  }

  /// Connects and completes the handshake.
  outgoing_connection_actor connect_and_admit() {
    auto result = connect();
    auto said = at_door->wait_for<hello_received>();
    REQUIRE(said);
    CHECK(said->content == hello_of_1());
    post_from_outside(said->connection, admitted{nullptr, welcome_of_2()});
    REQUIRE(on_link->wait_for<link_up>());
    accepted = said->connection;
    return result;
  }

  incoming_connection_actor accepted;
};

tcp_settings with_tls(const test_authority& authority, uint64_t member) {
  return {.handshake = patience,
          .tls = authority.policy(tls_mode::required, member)};
}

bytes read_to_the_end(const tcp_socket& from) {
  bytes result;
  std::byte buf[4096];
  for (;;) {
    await(from, POLLIN);
    auto n = recv(from.fd(), buf, sizeof(buf), 0);
    if (n < 0 && errno == EAGAIN)
      continue;
    if (n <= 0)
      return result;
    result.insert(result.end(), buf, buf + n);
  }
}

wire::frame_ptr introduction(const std::string& address) {
  return wire::encode(
    node_message{introduce{{}, address, incarnation_t{22}, {address}}});
}

wire::frame_ptr large_frame(size_t size) {
  append_entries batch;
  batch.term = term_t{1};
  auto one = entry::make(index_t{1}, term_t{1}, entry_kind::command,
                         bytes(size));
  return wire::encode_append(group_id{1}, batch, {&one, 1});
}

/// Connects to a member that accepts the connection and then reads nothing.
struct stuck_member : two_sides {
  stuck_member() {
    listen();
    auto listener = free_port();
    REQUIRE(listener.listen(1));
    address = listener.addresses().front();
    tcp_socket door{listener.release().front()};
    // Holds the first window, so that the kernel does not end the connection first.
    constexpr int little = 32 << 10;
    REQUIRE(setsockopt(door.fd(), SOL_SOCKET, SO_RCVBUF, &little, sizeof little)
            == 0);
    out = connect();
    await(door, POLLIN);
    socket = tcp_socket{accept(door.fd(), nullptr, nullptr)};
    auto answer = wire::encode(node_message{welcome_of_2()});
    auto text = answer->view();
    REQUIRE(send(socket.fd(), text.data(), text.size(), 0) > 0);
    REQUIRE(on_link->wait_for<link_up>());
  }

  outgoing_connection_actor out;
  tcp_socket socket{-1};
};

} // namespace

TEST_CASE("messages arrive in order over TCP") {
  two_sides both;
  both.listen();
  auto out = both.connect_and_admit();
  constexpr int n = 1000;
  for (int i = 0; i < n; ++i)
    post_from_outside(out, send_frame{introduction(std::to_string(i))});
  for (int i = 0; i < n; ++i) {
    auto got = both.at_door->wait_for<node_message_received>();
    REQUIRE(got);
    CHECK(got->from == member_identity{server_id{1}, incarnation_t{11}});
    CHECK(got->cluster == cluster_id{7});
    CHECK(std::get<introduce>(got->body).address == std::to_string(i));
  }
  post_from_outside(out, send_frame{introduction("the last one")});
  post_from_outside(out, stop{});
  auto down = both.next_down();
  CHECK(down.reason == "closed by us");
  // Frames that were sent before the end still arrive.
  auto got = both.at_door->wait_for<node_message_received>();
  REQUIRE(got);
  CHECK(std::get<introduce>(got->body).address == "the last one");
  auto closed = both.at_door->wait_for<incoming_closed>();
  REQUIRE(closed);
  CHECK(closed->connection == both.accepted);
  CHECK(closed->from == member_identity{server_id{1}, incarnation_t{11}});
  CHECK(closed->origin.starts_with("127.0.0.1:"));
}

TEST_CASE("a host name is resolved") {
  two_sides both;
  both.listen("localhost");
  CHECK(both.address.starts_with("localhost:"));
  auto out = both.connect_and_admit();
  post_from_outside(out, stop{});
}

TEST_CASE("an idle connection survives two lost keep-alive probes") {
  tcp_socket connection{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  watch_liveness(connection.fd());
  auto option = [&](int name) {
    int value = 0;
    socklen_t size = sizeof(value);
    REQUIRE(getsockopt(connection.fd(), IPPROTO_TCP, name, &value, &size) == 0);
    return value;
  };
  // Linux ends it after the user timeout, however many probes it has sent.
  auto third_unanswered = option(TCP_KEEPIDLE) + 3 * option(TCP_KEEPINTVL);
  CHECK(option(TCP_USER_TIMEOUT) >= third_unanswered * 1000);
  CHECK(option(TCP_KEEPCNT) >= 3);
}

TEST_CASE("an address may be an IPv6 address") {
  two_sides both;
  if (auto at = both.server->listen("[::1]:0", both.admitter)) {
    both.address = *at;
    post_from_outside(both.connect_and_admit(), stop{});
  } else {
    MESSAGE("no IPv6 here: " << at.error().text);
  }
}

TEST_CASE("a connection to a port without a listener is refused") {
  two_sides both;
  auto unused_port = free_port();
  both.address = unused_port.addresses().front();
  both.connect();
  auto down = both.next_down();
  CHECK_FALSE(down.refused);
  CHECK(down.reason == "Connection refused");
}

TEST_CASE("a transport that stops listening releases its port") {
  two_sides both;
  both.listen();
  both.server->stop_listening();
  // The port is in use until the acceptor has ended.
  for (;;) {
    auto at = both.client->listen(both.address, both.admitter);
    if (at)
      break;
    CHECK(at.error().text.ends_with("Address already in use"));
  }
}

TEST_CASE("an invalid address is reported") {
  two_sides both;
  for (auto* text : {"", "host", "host:", ":1", "host:70000", "::1:20",
                     "host:1x", "[::1]"}) {
    both.address = text;
    both.connect();
    auto down = both.next_down();
    CHECK(down.reason.find("Expected HOST:PORT") != std::string::npos);
    auto at = both.server->listen(text, both.admitter);
    REQUIRE_FALSE(at);
    CHECK(at.error().code == errc::invalid_argument);
  }
}

TEST_CASE("an address in use is reported") {
  two_sides both;
  both.listen();
  auto other = make_tcp_transport(both.client_process.sys);
  auto at = other->listen(both.address, both.admitter);
  REQUIRE_FALSE(at);
  CHECK(at.error().text
        == "cannot listen at " + both.address + ": Address already in use");
}

TEST_CASE("a refusal arrives before the connection ends") {
  two_sides both;
  both.listen();
  both.connect();
  auto said = both.at_door->wait_for<hello_received>();
  REQUIRE(said);
  post_from_outside(said->connection,
                    not_admitted{{refusal_reason::wrong_id, "not here"}});
  auto down = both.next_down();
  REQUIRE(down.refused);
  CHECK(down.refused->reason == refusal_reason::wrong_id);
  CHECK(down.refused->text == "not here");
}

TEST_CASE("an acceptor that does not answer the hello is given up") {
  two_sides both{patient, hasty};
  auto listener = free_port();
  REQUIRE(listener.listen(1));
  both.address = listener.addresses().front();
  both.connect();
  auto down = both.next_down();
  CHECK(down.reason == "no answer in time");
}

TEST_CASE("a connection without a hello is closed") {
  two_sides both{hasty, patient};
  both.listen();
  auto silent = raw_connection(both.address);
  auto closed = both.at_door->wait_for<incoming_closed>();
  REQUIRE(closed);
  CHECK(closed->from == member_identity{});
  CHECK(closed->reason == "no hello in time");
  CHECK(read_to_the_end(silent).empty());
}

TEST_CASE("another protocol on the port is answered with a refusal") {
  two_sides both;
  both.listen();
  auto noise = raw_connection(both.address);
  std::string text = "GET / HTTP/1.1\r\n\r\n";
  REQUIRE(send(noise.fd(), text.data(), text.size(), MSG_NOSIGNAL) > 0);
  auto answer = read_to_the_end(noise);
  wire::frame_reader reader{wire::max_handshake_body_size};
  reader.feed(answer);
  auto frame = reader.next();
  REQUIRE(frame);
  REQUIRE(frame->has_value());
  auto msg = wire::decode_node(member_identity{}, (**frame).body);
  REQUIRE(msg);
  CHECK(std::get<refusal>(*msg).reason == refusal_reason::malformed);
  auto closed = both.at_door->wait_for<incoming_closed>();
  REQUIRE(closed);
  CHECK(closed->reason
        == "refused: malformed message: the peer does not speak this protocol");
  CHECK(closed->refused.has_value());
}

TEST_CASE("a hello is refused if the node does not answer") {
  two_sides both{hasty, patient};
  both.listen();
  both.connect();
  auto down = both.next_down();
  REQUIRE(down.refused);
  CHECK(down.refused->text == "the node did not answer in time");
}

TEST_CASE("the number of connections is limited") {
  two_sides both{{.max_incoming = 1, .handshake = patience}};
  both.listen();
  auto out = both.connect_and_admit();
  // The reason may get lost, since the connection is closed at once.
  both.connect();
  auto down = both.next_down();
  if (down.refused)
    CHECK(down.refused->text == "too many connections");
  // The end of a connection is reported when its slot is free.
  post_from_outside(out, stop{});
  REQUIRE(both.at_door->wait_for<incoming_closed>());
  post_from_outside(both.connect_and_admit(), stop{});
}

TEST_CASE("silent connections do not keep members out") {
  two_sides both{{.max_incoming = 3, .handshake = patience}};
  both.listen();
  std::vector<tcp_socket> strangers;
  for (int i = 0; i < 5; ++i)
    strangers.push_back(raw_connection(both.address));
  // The connection that has waited longest makes way.
  for (int i = 0; i < 2; ++i) {
    CHECK(read_to_the_end(strangers[i]).empty());
    auto closed = both.at_door->wait_for<incoming_closed>();
    REQUIRE(closed);
    CHECK(closed->reason == "closed in favor of a newer connection");
  }
  auto out = both.connect_and_admit();
  CHECK(read_to_the_end(strangers[2]).empty());
  // An admitted connection stays, however many others come.
  for (int i = 0; i < 10; ++i)
    strangers.push_back(raw_connection(both.address));
  for (int i = 3; i < 13; ++i)
    CHECK(read_to_the_end(strangers[i]).empty());
  post_from_outside(out, send_frame{introduction("still here")});
  auto got = both.at_door->wait_for<node_message_received>();
  REQUIRE(got);
  CHECK(std::get<introduce>(got->body).address == "still here");
  post_from_outside(out, stop{});
}

TEST_CASE("a peer that reads nothing is disconnected") {
  stuck_member f;
  post_from_outside(f.out, send_frame{large_frame(4 << 20)});
  auto down = f.next_down();
  CAPTURE(down.reason);
  CHECK(down.reason.starts_with("peer is not reading"));
}

TEST_CASE("a large frame arrives complete") {
  two_sides both;
  both.listen();
  auto out = both.connect_and_admit();
  // No group receives these messages, but the next frame has to wait for them.
  auto frame = large_frame(4 << 20);
  for (int i = 0; i < 8; ++i)
    post_from_outside(out, send_frame{frame});
  post_from_outside(out, send_frame{introduction("later")});
  auto got = both.at_door->wait_for<node_message_received>();
  REQUIRE(got);
  CHECK(std::get<introduce>(got->body).address == "later");
  post_from_outside(out, stop{});
}

TEST_CASE("members talk over TLS") {
  test_authority authority;
  two_sides both{with_tls(authority, 2), with_tls(authority, 1)};
  both.listen();
  auto out = both.connect_and_admit();
  post_from_outside(out, send_frame{large_frame(4 << 20)});
  post_from_outside(out, send_frame{introduction("later")});
  auto got = both.at_door->wait_for<node_message_received>();
  REQUIRE(got);
  CHECK(std::get<introduce>(got->body).address == "later");
  post_from_outside(out, stop{});
  REQUIRE(both.at_door->wait_for<incoming_closed>());
}

TEST_CASE("whoever has no certificate is refused by a member that has one") {
  test_authority authority;
  two_sides both{with_tls(authority, 2)};
  both.listen();
  both.connect();
  both.next_down();
  auto closed = both.at_door->wait_for<incoming_closed>();
  REQUIRE(closed);
  CHECK(closed->reason.find("TLS") != std::string::npos);
}

TEST_CASE("frames that wait together arrive in their order, and all of them") {
  two_sides both;
  both.listen();
  auto connection = both.connect_and_admit();
  // Most are small, some exceed what is written together, and the last is small.
  constexpr uint64_t count = 500;
  auto frame_of = [](uint64_t i) {
    introduce result{.address = "a:1", .to = incarnation_t{i}};
    if (i % 100 == 50)
      result.initial_members.assign(64, std::string(255, 'a'));
    return wire::encode(node_message{result});
  };
  auto ends = false;
  SUBCASE("although no other message follows") {
    ends = false;
  }
  SUBCASE("although the connection is closed right after them") {
    ends = true;
  }
  // The connection cannot run before all of them are in its mailbox.
  connection.home_system().middleman().backend().post([=] {
    for (uint64_t i = 1; i <= count; ++i)
      post_from_outside(connection, send_frame{frame_of(i)});
    if (ends)
      post_from_outside(connection, stop{});
  });
  for (uint64_t i = 1; i <= count; ++i) {
    auto got = both.at_door->wait_for<node_message_received>();
    REQUIRE(got);
    REQUIRE(std::get<introduce>(got->body).to == incarnation_t{i});
  }
  post_from_outside(connection, stop{});
  REQUIRE(both.at_door->wait_for<incoming_closed>());
}
