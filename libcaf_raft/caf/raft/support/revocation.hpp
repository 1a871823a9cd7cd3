#pragma once

#include "caf/raft/error.hpp"

#include <openssl/types.h>

#include <string>

// Revocation lists (`tls_files::revoked`).

namespace caf::raft {

/// Returns the text of a file; in PEM if it has lists in DER.
result_of<std::string> read_revocations(const std::string& name);

/// Lets handshakes fail if one of these lists has a certificate of the other side.
/// @param before The context that `to` replaces; may be null. A list of its authority is
///               no error, since the removal of that authority must take effect.
/// @returns An error if no list could ever do that.
result_of<done> refuse_revoked(SSL_CTX* to, const std::string& pem,
                               SSL_CTX* before);

/// Returns whether the lists of a context have its own certificate. The certificate of
/// `before` (which may be null) does not count, since a new list must take effect.
bool revokes_new_certificate(SSL_CTX* context, SSL_CTX* before);

} // namespace caf::raft
