#pragma once

#include "caf/raft/error.hpp"

#include <openssl/types.h>

#include <string>

// Revocation lists (`tls_files::revoked`).

namespace caf::raft {

/// Returns the text of a file; in PEM if it has a list in DER.
result_of<std::string> read_revocations(const std::string& name);

/// Lets handshakes fail if one of these lists has a certificate of the other side.
result_of<done> refuse_revoked(SSL_CTX* to, const std::string& pem);

} // namespace caf::raft
