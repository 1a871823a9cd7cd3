// OpenSSL has one queue of errors for each thread, which must be empty before
// each read and write: otherwise "try again" is reported as a failure. CAF never
// empties it, so a connection that fails would end all others of the I/O thread.
// CAF does not show its connections either. We reach them through OpenSSL's
// hooks: from each new context to its connections, and from there to their
// sockets. A program that sets hooks of its own replaces ours.

#include "caf/raft/support/openssl_ptr.hpp"

namespace caf::raft::detail {

namespace {

/// Errors cannot be those of a connection that only waits for its socket.
long clear_before_retry(BIO* socket, int operation, const char*, size_t, int,
                        long, int result, size_t*) {
  if ((operation & BIO_CB_RETURN) != 0 && BIO_should_retry(socket))
    ERR_clear_error();
  return result;
}

/// A handshake empties the queue by itself.
void hook_socket(const SSL* connection, int event, int) {
  auto* socket = SSL_get_rbio(connection);
  if (event == SSL_CB_HANDSHAKE_DONE && socket != nullptr
      && BIO_method_type(socket) == BIO_TYPE_SOCKET
      && BIO_get_callback_ex(socket) == nullptr)
    BIO_set_callback_ex(socket, &clear_before_retry);
}

void hook_context(void* context, void*, CRYPTO_EX_DATA*, int, long, void*) {
  SSL_CTX_set_info_callback(static_cast<SSL_CTX*>(context), &hook_socket);
}

} // namespace

void isolate_tls_errors() {
  [[maybe_unused]] static const auto once
    = SSL_CTX_get_ex_new_index(0, nullptr, &hook_context, nullptr, nullptr);
}

} // namespace caf::raft::detail
