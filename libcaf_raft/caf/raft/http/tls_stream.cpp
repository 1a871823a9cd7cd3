#include "caf/raft/http/tls_stream.hpp"

#include "caf/raft/support/openssl_ptr.hpp"

#include <sys/socket.h>

#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <utility>

namespace caf::raft::admin {

namespace {

/// The first byte of a connection with TLS: the type of a handshake record.
constexpr char first_byte_of_tls = 0x16;

/// The largest content of a record.
constexpr size_t max_record = 16 << 10;

/// Chooses among the protocols that a client offers (ALPN). A proxy that offers
/// both may have calls of gRPC, which need HTTP/2.
int choose_offered(SSL* session, const unsigned char** chosen,
                   unsigned char* size, const unsigned char* offered,
                   unsigned offered_size, void*) {
  static constexpr unsigned char ours[] = "\x02h2\x08http/1.1";
  static constexpr unsigned char older_first[] = "\x08http/1.1\x02h2";
  auto prefers_http_1 = *static_cast<bool*>(SSL_get_app_data(session));
  unsigned char* found = nullptr;
  if (SSL_select_next_proto(&found, size, prefers_http_1 ? older_first : ours,
                            sizeof(ours) - 1, offered, offered_size)
      != OPENSSL_NPN_NEGOTIATED)
    return SSL_TLSEXT_ERR_NOACK;
  *chosen = found;
  return SSL_TLSEXT_ERR_OK;
}

/// Allows the parts of TLS 1.2 that 1.3 has kept.
void allow_tls_1_2(SSL_CTX* to, const std::vector<std::string>& ciphers) {
  std::string list = ciphers.empty() ? "ECDHE+AESGCM:ECDHE+CHACHA20" : "";
  for (const auto& x : ciphers)
    if (is_good_cipher(x))
      list.append(OPENSSL_cipher_name(x.c_str())) += ':';
  if (list.empty() || SSL_CTX_set_cipher_list(to, list.c_str()) != 1)
    return;
  SSL_CTX_set_min_proto_version(to, TLS1_2_VERSION);
  SSL_CTX_set_options(to, SSL_OP_NO_RENEGOTIATION);
  // In this version, the list also limits the keys of certificates.
  SSL_CTX_set1_groups_list(to, "X25519:P-256:P-384:P-521");
  // The key of its tickets would decrypt all recorded connections.
  SSL_CTX_set_not_resumable_session_callback(to, [](SSL* x, int) -> int {
    return SSL_version(x) < TLS1_3_VERSION;
  });
}

/// Returns the last common name in the certificate of a client, as etcd does.
std::string common_name_of(const SSL* session) {
  std::string result;
  auto* certificate = SSL_get0_peer_certificate(session);
  if (certificate == nullptr || SSL_get_verify_result(session) != X509_V_OK)
    return result;
  auto* subject = X509_get_subject_name(certificate);
  for (auto i = -1;
       (i = X509_NAME_get_index_by_NID(subject, NID_commonName, i)) >= 0;) {
    unsigned char* text = nullptr;
    auto size = ASN1_STRING_to_UTF8(
      &text, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, i)));
    result.assign(text, text + std::max(size, 0));
    OPENSSL_free(text);
  }
  return result;
}

/// Returns `http_stream::refusal`, right after the failure.
std::string handshake_problem(const SSL* session) {
  if (auto x = SSL_get_verify_result(session); x != X509_V_OK)
    return std::string{"the client's certificate is not valid: "}
           + X509_verify_cert_error_string(x);
  auto error = ERR_peek_error();
  const auto* text = ERR_reason_error_string(error);
  if (ERR_GET_LIB(error) != ERR_LIB_SSL || text == nullptr)
    return {};
  auto is_alert = ERR_GET_REASON(error) >= SSL_AD_REASON_OFFSET;
  return std::string{is_alert ? "the client has given up: " : ""} + text;
}

/// Adds ALPN and the rules to each certificate before the first connection uses it.
class negotiating_context {
public:
  negotiating_context(std::shared_ptr<tls_context> certificate, tls_rules rules)
    : certificate_(std::move(certificate)),
      rules_(std::move(rules)) {
    // nop
  }

  std::shared_ptr<SSL_CTX> current() {
    std::lock_guard guard{mutex_};
    if (auto next = certificate_->current(); next != prepared_) {
      SSL_CTX_set_alpn_select_cb(next.get(), choose_offered, nullptr);
      if (rules_.oldest == tls_version::v1_2)
        allow_tls_1_2(next.get(), rules_.ciphers);
      if (rules_.newest == tls_version::v1_2)
        SSL_CTX_set_max_proto_version(next.get(), TLS1_2_VERSION);
      prepared_ = std::move(next);
    }
    return prepared_;
  }

private:
  std::shared_ptr<tls_context> certificate_;
  tls_rules rules_;
  std::mutex mutex_;
  std::shared_ptr<SSL_CTX> prepared_;
};

class tls_stream final : public http_stream {
public:
  tls_stream(tcp_socket socket, tls_mode mode,
             std::shared_ptr<negotiating_context> certificate)
    : carrier_(open_plain_stream(std::move(socket))),
      mode_(mode),
      certificate_(std::move(certificate)),
      is_in_handshake_(mode == tls_mode::required) {
    // nop
  }

  int fd() const override {
    return carrier_->fd();
  }

  transfer read(std::span<char> to) override {
    if (certificate_)
      if (auto result = choose(); result != state::done)
        return {result, 0};
    if (!session_)
      return carrier_->read(to);
    auto result = decrypt(to);
    if (is_in_handshake_ && result.state == state::broken)
      refusal_ = handshake_problem(session_.get());
    // Only once: OpenSSL also counts an update of the keys as a handshake.
    if (is_in_handshake_
        && (result.bytes > 0 || SSL_is_init_finished(session_.get()) == 1)) {
      is_in_handshake_ = false;
      certified_name = common_name_of(session_.get());
    }
    return result;
  }

  transfer write(std::string_view bytes) override {
    if (certificate_)
      return {state::awaits_input, 0};
    return session_ ? encrypt(bytes) : carrier_->write(bytes);
  }

  void finish() override {
    ERR_clear_error();
    if (session_ && SSL_is_init_finished(session_.get()) == 1)
      SSL_shutdown(session_.get());
    carrier_->finish();
  }

  void prefer_http_1() override {
    prefers_http_1_ = true;
  }

  bool is_in_handshake() const override {
    return is_in_handshake_;
  }

  std::string refusal() const override {
    return refusal_;
  }

private:
  using state = transfer::state_t;

  /// Decides by the first byte whether the connection uses TLS.
  /// @returns `done` when that is decided.
  state choose() {
    char first = 0;
    auto n = ::recv(fd(), &first, 1, MSG_PEEK | MSG_DONTWAIT);
    if (n == 0) {
      // It will never begin with TLS, so `write` must not wait for that.
      certificate_ = nullptr;
      return state::ended;
    }
    if (n < 0)
      return errno == EAGAIN || errno == EINTR ? state::awaits_input
                                               : state::broken;
    auto certificate = std::exchange(certificate_, nullptr);
    is_in_handshake_ = first == first_byte_of_tls;
    if (is_in_handshake_)
      return begin_session(*certificate) ? state::done : state::broken;
    return mode_ == tls_mode::required ? state::not_encrypted : state::done;
  }

  bool begin_session(negotiating_context& certificate) {
    session_.reset(SSL_new(certificate.current().get()));
    if (!session_ || SSL_set_fd(session_.get(), fd()) != 1)
      return false;
    SSL_set_app_data(session_.get(), &prefers_http_1_);
    SSL_set_accept_state(session_.get());
    SSL_set_mode(session_.get(), SSL_MODE_ENABLE_PARTIAL_WRITE
                                   | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
    // Many clients just close the connection. A request says how long it is, so
    // nobody else can cut it off unnoticed.
    SSL_set_options(session_.get(), SSL_OP_IGNORE_UNEXPECTED_EOF);
    return true;
  }

  transfer decrypt(std::span<char> to) {
    size_t total = 0;
    size_t size = max_record;
    // A full record is followed by another one. What OpenSSL has received must
    // not stay there: the event loop knows only what the kernel has.
    while (size == max_record && to.size() - total >= max_record) {
      // A successful handshake may leave errors, which `reason` would find.
      ERR_clear_error();
      if (SSL_read_ex(session_.get(), to.data() + total, max_record, &size)
          != 1)
        return {reason(), total};
      total += size;
    }
    return {state::done, total};
  }

  transfer encrypt(std::string_view bytes) {
    ERR_clear_error();
    size_t size = 0;
    if (SSL_write_ex(session_.get(), bytes.data(), bytes.size(), &size) != 1) {
      auto result = reason();
      // OpenSSL says so if writing fails after the client has finished sending.
      return {result == state::ended ? state::broken : result, 0};
    }
    written_ += size;
    if (written_ >= tls_bytes_per_key) {
      // TLS 1.2 gets a new key only with a new connection.
      if (SSL_version(session_.get()) < TLS1_3_VERSION)
        return {state::broken, size};
      SSL_key_update(session_.get(), SSL_KEY_UPDATE_NOT_REQUESTED);
      written_ = 0;
    }
    return {state::done, size};
  }

  /// Returns why the last call has not read or written anything.
  state reason() const {
    switch (SSL_get_error(session_.get(), 0)) {
      case SSL_ERROR_WANT_READ:
        return state::awaits_input;
      case SSL_ERROR_WANT_WRITE:
        return state::awaits_output;
      case SSL_ERROR_ZERO_RETURN:
        return state::ended;
      default:
        return state::broken;
    }
  }

  /// Owns the socket, and is the stream of a client without TLS.
  std::unique_ptr<http_stream> carrier_;
  tls_mode mode_;
  /// Null when `choose` has decided.
  std::shared_ptr<negotiating_context> certificate_;
  bool is_in_handshake_;
  bool prefers_http_1_ = false;
  std::string refusal_;
  /// Null without TLS.
  openssl_ptr<SSL> session_;
  /// How much was encrypted with the present key.
  uint64_t written_ = 0;
};

} // namespace

bool is_known_cipher(const std::string& name) {
  // OpenSSL is often built without these.
  for (std::string_view keys : {"TLS_RSA", "TLS_ECDHE_RSA", "TLS_ECDHE_ECDSA"})
    for (const auto* rest : {"_WITH_RC4_128_SHA", "_WITH_3DES_EDE_CBC_SHA"})
      if (name.starts_with(keys) && name.substr(keys.size()) == rest)
        return true;
  return OPENSSL_cipher_name(name.c_str()) != std::string_view{"(NONE)"};
}

bool is_good_cipher(const std::string& name) {
  std::string_view own = OPENSSL_cipher_name(name.c_str());
  return own.starts_with("ECDHE-") && own.find("PSK") == own.npos
         && (own.find("CHACHA20") != own.npos
             || (own.find("-AES") != own.npos && own.find("GCM") != own.npos));
}

stream_opener make_stream_opener(std::function<tls_mode(int)> mode_of,
                                 std::shared_ptr<tls_context> certificate,
                                 tls_rules rules) {
  auto context = std::make_shared<negotiating_context>(std::move(certificate),
                                                       std::move(rules));
  return [mode_of = std::move(mode_of),
          context](tcp_socket socket) -> std::unique_ptr<http_stream> {
    auto mode = mode_of(socket.fd());
    if (mode == tls_mode::off)
      return open_plain_stream(std::move(socket));
    return std::make_unique<tls_stream>(std::move(socket), mode, context);
  };
}

stream_opener make_stream_opener(tls_mode mode,
                                 std::shared_ptr<tls_context> certificate,
                                 tls_version oldest) {
  return make_stream_opener([mode](int) { return mode; },
                            std::move(certificate), {oldest});
}

} // namespace caf::raft::admin
