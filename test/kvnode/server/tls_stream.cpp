// Clients with and without TLS at one end of a socket pair, the server's stream
// at the other.

#include <caf/raft/http/tls_stream.hpp>

#include "kvnode/server/support/http_fixture.hpp"

#include <caf/raft/bytes.hpp>
#include <caf/raft/support/certificate_authority.hpp>
#include <caf/raft/support/openssl_ptr.hpp>
#include <caf/raft/support/tls_session.hpp>

#include <doctest/doctest.h>

#include <sys/socket.h>

#include <array>
#include <chrono>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

using namespace kvnode;
using raft::tls_mode;
using state = transfer::state_t;

namespace {

std::shared_ptr<raft::tls_context> some_certificate() {
  raft::wall_time now{std::chrono::system_clock::now()};
  raft::certificate_period period{now - std::chrono::hours(1),
                                  now + std::chrono::hours(1)};
  auto issuer = raft::make_authority(raft::key_algorithm::ed25519, period);
  auto made = raft::issue_certificate(
    issuer, {"test", {"localhost"}, raft::server_id{1}, period});
  REQUIRE(made);
  auto result = raft::tls_context::make({made->certificate, made->key},
                                        raft::tls_purpose::clients);
  REQUIRE(result);
  return *result;
}

/// The client's end, and the stream that the server has for it.
class connected {
public:
  explicit connected(tls_mode mode,
                     std::shared_ptr<raft::tls_context> certificate = nullptr,
                     tls_version oldest = tls_version::v1_3) {
    std::array<int, 2> ends{};
    REQUIRE(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data())
            == 0);
    socket_ = raft::tcp_socket{ends[0]};
    server = make_stream_opener(mode, std::move(certificate),
                                oldest)(raft::tcp_socket{ends[1]});
  }

  void send(std::string_view bytes) {
    REQUIRE(::send(socket_.fd(), bytes.data(), bytes.size(), MSG_NOSIGNAL)
            == static_cast<ssize_t>(bytes.size()));
  }

  int fd() const {
    return socket_.fd();
  }

  /// Sends nothing more.
  void end() {
    ::shutdown(socket_.fd(), SHUT_WR);
  }

  /// @returns What has arrived.
  std::string receive() {
    std::string result(256 << 10, '\0');
    auto n = ::recv(socket_.fd(), result.data(), result.size(), 0);
    result.resize(n > 0 ? static_cast<size_t>(n) : 0);
    return result;
  }

  /// The server reads once.
  /// @returns What it has received.
  std::string read(state expected) {
    std::vector<char> buffer(64 << 10);
    auto result = server->read(buffer);
    CHECK(result.state == expected);
    return {buffer.data(), result.bytes};
  }

  /// Exchanges what a session of the client has to send and receive.
  void carry(raft::tls_session& client) {
    send(raft::as_text(client.take_output()));
    client.feed(raft::as_bytes(receive()));
  }

  std::unique_ptr<http_stream> server;

private:
  raft::tcp_socket socket_;
};

/// A client that trusts any certificate, after its handshake.
class tls_client {
public:
  tls_client(connected& to, const raft::tls_context& certificate)
    : to_(to),
      session_(certificate.current().get(), raft::tls_session::end_t::client) {
    while (!session_.is_ready()) {
      to_.carry(session_);
      to_.read(state::awaits_input);
      to_.carry(session_);
      session_.next();
    }
    to_.carry(session_);
    to_.read(state::awaits_input);
  }

  void write(std::string_view text) {
    session_.write(raft::as_bytes(text));
    to_.send(raft::as_text(session_.take_output()));
  }

  /// @returns How many bytes have arrived.
  size_t read() {
    session_.feed(raft::as_bytes(to_.receive()));
    size_t result = 0;
    for (auto some = session_.next(); !some.empty(); some = session_.next())
      result += some.size();
    return result;
  }

  raft::tls_session& session() {
    return session_;
  }

private:
  connected& to_;
  raft::tls_session session_;
};

} // namespace

TEST_CASE("requests and answers are encrypted for clients with TLS") {
  auto certificate = some_certificate();
  for (auto mode : {tls_mode::optional, tls_mode::required}) {
    connected to{mode, certificate};
    tls_client client{to, *certificate};
    client.write("GET / HTTP/1.1");
    CHECK(to.read(state::done) == "GET / HTTP/1.1");
    std::string answer(50'000, 'x');
    size_t sent = 0;
    size_t received = 0;
    while (sent < answer.size()) {
      auto result = to.server->write(std::string_view{answer}.substr(sent));
      REQUIRE(result.state == state::done);
      sent += result.bytes;
      received += client.read();
    }
    CHECK(received == answer.size());
    to.server->finish();
    client.read();
    CHECK(client.session().has_ended());
  }
}

TEST_CASE("a client that offers HTTP/2 gets it, unless it is to be refused") {
  auto certificate = some_certificate();
  auto choice_among = [&](std::string_view offered, bool is_refused = false) {
    connected to{tls_mode::required, certificate};
    if (is_refused)
      to.server->prefer_http_1();
    raft::openssl_ptr<SSL> client{SSL_new(certificate->current().get())};
    SSL_set_fd(client.get(), to.fd());
    SSL_set_alpn_protos(client.get(),
                        reinterpret_cast<const uint8_t*>(offered.data()),
                        static_cast<unsigned>(offered.size()));
    SSL_connect(client.get());
    to.read(state::awaits_input);
    REQUIRE(SSL_connect(client.get()) == 1);
    const uint8_t* chosen = nullptr;
    unsigned size = 0;
    SSL_get0_alpn_selected(client.get(), &chosen, &size);
    return std::string(chosen, chosen + size);
  };
  CHECK(choice_among("\10http/1.1\2h2") == "h2");
  CHECK(choice_among("\10grpc-exp\2h2") == "h2");
  CHECK(choice_among("\10http/1.1") == "http/1.1");
  CHECK(choice_among("\2h2\10http/1.1", true) == "http/1.1");
  CHECK(choice_among("\2h3").empty());
}

TEST_CASE("TLS 1.2 needs the setting and a good cipher, and resumes nothing") {
  auto connects = [](tls_version oldest, const char* cipher) {
    connected to{tls_mode::required, some_certificate(), oldest};
    raft::openssl_ptr<SSL> client{SSL_new(some_certificate()->current().get())};
    SSL_set_fd(client.get(), to.fd());
    SSL_set_min_proto_version(client.get(), TLS1_2_VERSION);
    SSL_set_max_proto_version(client.get(), TLS1_2_VERSION);
    REQUIRE(SSL_set_cipher_list(client.get(), cipher) == 1);
    std::vector<char> buffer(64 << 10);
    for (int i = 0; i < 3 && SSL_connect(client.get()) != 1; ++i)
      to.server->read(buffer);
    if (SSL_is_init_finished(client.get()) != 1)
      return false;
    CHECK(SSL_SESSION_is_resumable(SSL_get_session(client.get())) == 0);
    return true;
  };
  using enum tls_version;
  CHECK(connects(v1_2, "ECDHE-ECDSA-AES128-GCM-SHA256"));
  CHECK(connects(v1_2, "ECDHE-ECDSA-CHACHA20-POLY1305"));
  CHECK(!connects(v1_2, "ALL:!AESGCM:!CHACHA20"));
  CHECK(!connects(v1_3, "ALL"));
}

TEST_CASE("a blocked answer continues when the client has read") {
  auto certificate = some_certificate();
  connected to{tls_mode::required, certificate};
  tls_client client{to, *certificate};
  std::string answer(4 << 20, 'x');
  size_t sent = 0;
  size_t received = 0;
  size_t times_blocked = 0;
  while (sent < answer.size()) {
    // At another address each time.
    auto rest = answer.substr(sent);
    auto result = to.server->write(rest);
    sent += result.bytes;
    if (result.state == state::done)
      continue;
    REQUIRE(result.state == state::awaits_output);
    ++times_blocked;
    received += client.read();
  }
  while (received < sent) {
    auto some = client.read();
    REQUIRE(some > 0);
    received += some;
  }
  CHECK(times_blocked > 0);
  CHECK(received == answer.size());
}

TEST_CASE("nothing is sent before the client says whether it uses TLS") {
  connected to{tls_mode::required, some_certificate()};
  to.read(state::awaits_input);
  auto result = to.server->write("HTTP/1.1 503");
  CHECK(result.state == state::awaits_input);
  CHECK(result.bytes == 0);
  CHECK(to.receive().empty());
  // It never will, so there is nothing to wait for.
  to.end();
  to.read(state::ended);
  CHECK(to.server->write("HTTP/1.1 503").state == state::done);
}

TEST_CASE("clients without TLS are served unless it is required") {
  auto certificate = some_certificate();
  for (auto mode : {tls_mode::off, tls_mode::optional, tls_mode::required}) {
    connected to{mode, certificate};
    to.send("GET /");
    if (mode == tls_mode::required)
      CHECK(to.read(state::not_encrypted).empty());
    CHECK(to.read(state::awaits_input) == "GET /");
    CHECK(to.server->write("HTTP/1.1 200").bytes == 12);
    CHECK(to.receive() == "HTTP/1.1 200");
  }
}

TEST_CASE("nonsense after the first byte ends a connection") {
  connected to{tls_mode::optional, some_certificate()};
  to.send(std::string(100, '\x16'));
  to.read(state::broken);
}

TEST_CASE("a handshake lasts until the client can send requests") {
  auto certificate = some_certificate();
  for (auto mode : {tls_mode::optional, tls_mode::required}) {
    connected to{mode, certificate};
    CHECK(to.server->is_in_handshake() == (mode == tls_mode::required));
    tls_client client{to, *certificate};
    CHECK_FALSE(to.server->is_in_handshake());
    connected slow{mode, certificate};
    slow.send("\x16");
    slow.read(state::awaits_input);
    CHECK(slow.server->is_in_handshake());
    connected plain{mode, certificate};
    plain.send("G");
    plain.read(mode == tls_mode::required ? state::not_encrypted
                                          : state::awaits_input);
    CHECK_FALSE(plain.server->is_in_handshake());
  }
}

TEST_CASE("a client that does not finish its handshake is dropped") {
  http_settings cfg;
  cfg.handshake_timeout = std::chrono::milliseconds(20);
  cfg.open_stream = make_stream_opener(tls_mode::optional, some_certificate());
  kvnode::testing::http_fixture server{cfg};
  auto plain = server.connect();
  auto slow = server.connect();
  server.await_connections(2);
  slow.send("\x16\x03\x01");
  server.await_connections(1);
  CHECK(plain.ask(kvnode::testing::request("OPTIONS", "/"))
          .starts_with("HTTP/1.1 204"));
}
