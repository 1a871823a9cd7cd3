#include "caf/raft/support/tls_session.hpp"

#include "caf/raft/assert.hpp"
#include "caf/raft/support/tls_context.hpp"

#include <string_view>

namespace caf::raft {

namespace {

/// The largest record.
constexpr size_t max_piece = 16 << 10;

} // namespace

tls_session::tls_session(SSL_CTX* context, end_t end)
  : session_(SSL_new(context)) {
  CAF_RAFT_ASSERT(session_ && input_ != nullptr && output_ != nullptr);
  SSL_set_bio(session_.get(), input_, output_);
  if (end == end_t::server) {
    SSL_set_accept_state(session_.get());
    return;
  }
  SSL_set_connect_state(session_.get());
  // Makes the first message.
  next();
}

void tls_session::feed(bytes_view arrived) {
  if (!arrived.empty())
    BIO_write(input_, arrived.data(), static_cast<int>(arrived.size()));
}

bytes_view tls_session::next() {
  if (has_ended_ || !problem_.empty())
    return {};
  // A read that finds nothing costs as much as a small record.
  if (plain_ && BIO_ctrl_pending(input_) == 0
      && SSL_has_pending(session_.get()) == 0) {
    plain_.reset();
    return {};
  }
  if (!plain_)
    plain_ = std::make_unique_for_overwrite<std::byte[]>(max_piece);
  ERR_clear_error();
  size_t size = 0;
  if (SSL_read_ex(session_.get(), plain_.get(), max_piece, &size) == 1)
    return {plain_.get(), size};
  plain_.reset();
  auto reason = SSL_get_error(session_.get(), 0);
  if (reason == SSL_ERROR_ZERO_RETURN)
    has_ended_ = true;
  else if (reason != SSL_ERROR_WANT_READ)
    fail();
  return {};
}

void tls_session::write(bytes_view plain) {
  CAF_RAFT_ASSERT(is_ready());
  if (plain.empty() || !problem_.empty())
    return;
  ERR_clear_error();
  if (written_ >= tls_bytes_per_key) {
    SSL_key_update(session_.get(), SSL_KEY_UPDATE_NOT_REQUESTED);
    written_ = 0;
  }
  size_t size = 0;
  // Everything fits into memory, so it is written completely or not at all.
  if (SSL_write_ex(session_.get(), plain.data(), plain.size(), &size) != 1)
    return fail();
  written_ += size;
}

void tls_session::close() {
  if (!is_ready() || !problem_.empty())
    return;
  ERR_clear_error();
  SSL_shutdown(session_.get());
  // Others on this thread would take our errors for theirs.
  ERR_clear_error();
}

bytes tls_session::take_output() {
  bytes result(BIO_ctrl_pending(output_));
  if (!result.empty())
    BIO_read(output_, result.data(), static_cast<int>(result.size()));
  return result;
}

bool tls_session::is_ready() const {
  return SSL_is_init_finished(session_.get()) == 1;
}

std::optional<certificate_names> tls_session::remote_names() const {
  auto* certificate = SSL_get0_peer_certificate(session_.get());
  if (certificate == nullptr)
    return std::nullopt;
  return names_in(certificate);
}

void tls_session::fail() {
  constexpr std::string_view alert = " alert ";
  auto verdict = SSL_get_verify_result(session_.get());
  auto reason = openssl_error();
  if (verdict != X509_V_OK)
    problem_ = std::string{"the certificate is not valid: "}
               + X509_verify_cert_error_string(verdict);
  else if (auto at = reason.find(alert); at != reason.npos)
    // "tlsv1 alert unknown ca"
    problem_ = "it has refused us: " + reason.substr(at + alert.size());
  else
    problem_ = reason;
  if (verdict == X509_V_ERR_CERT_NOT_YET_VALID
      || verdict == X509_V_ERR_CERT_HAS_EXPIRED
      || reason.ends_with("certificate expired"))
    problem_ += "; check its dates, and the clocks of both machines";
  // The alert for one that is not valid yet, among others.
  else if (reason.ends_with("bad certificate"))
    problem_ += "; its log says why. Perhaps a clock is wrong";
}

} // namespace caf::raft
