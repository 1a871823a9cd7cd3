#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/support/openssl_ptr.hpp"
#include "caf/raft/support/tls_identity.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

namespace caf::raft {

/// One end of a TLS connection, without a socket: the owner carries the
/// encrypted bytes. So it works over TCP as well as in the simulation.
///
///     session.feed(arrived);
///     for (auto some = session.next(); !some.empty(); some = session.next())
///       handle(some);
///     send(session.take_output());
///
/// Keeps no buffers while nothing arrives.
class tls_session {
public:
  enum class end_t : uint8_t { client, server };

  /// @param context Its certificate and authority.
  tls_session(SSL_CTX* context, end_t end);

  // -- from the other side ----------------------------------------------------

  /// Adds encrypted bytes. Call `next` until it returns nothing, then send the
  /// output, also during the handshake.
  void feed(bytes_view arrived);

  /// Decrypts.
  /// @returns At most 16 KiB, valid until the next call. Empty if more bytes are
  ///          needed, or if nothing will come any more.
  bytes_view next();

  // -- to the other side ------------------------------------------------------

  /// Encrypts. For each call and each 16 KiB, the output has 22 bytes more.
  /// @pre `is_ready()`
  void write(bytes_view plain);

  /// Tells the other side that this is the end.
  void close();

  /// Returns and removes the encrypted bytes to send.
  bytes take_output();

  // -- state ------------------------------------------------------------------

  /// Whether the handshake is done, so that `write` can be called.
  bool is_ready() const;

  /// Whether the other side has said that this is the end.
  bool has_ended() const {
    return has_ended_;
  }

  /// Why the connection cannot go on; empty if it can.
  const std::string& problem() const {
    return problem_;
  }

  /// The names in the certificate of the other side; `nullopt` if it has shown
  /// none yet.
  std::optional<certificate_names> remote_names() const;

private:
  void fail();

  openssl_ptr<SSL> session_;
  /// Owned by `session_`.
  BIO* input_ = BIO_new(BIO_s_mem());
  BIO* output_ = BIO_new(BIO_s_mem());
  /// What `next` has returned.
  std::unique_ptr<std::byte[]> plain_;
  /// How much was encrypted with the present key.
  uint64_t written_ = 0;
  bool has_ended_ = false;
  std::string problem_;
};

} // namespace caf::raft
