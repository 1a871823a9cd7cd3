#pragma once

#include "caf/raft/error.hpp"
#include "caf/raft/support/openssl_ptr.hpp"
#include "caf/raft/time.hpp"

#include <string>
#include <string_view>
#include <vector>

// Certificates and keys as text. Errors are `invalid_argument` with a sentence.

namespace caf::raft {

inline failure cannot_use(std::string reason) {
  return {errc::invalid_argument, std::move(reason)};
}

using certificate_list = std::vector<openssl_ptr<X509>>;

/// @param origin What the text should be, for errors: "certificate".
/// @returns At least one certificate.
result_of<certificate_list> certificates_in(const std::string& text,
                                            std::string_view origin);

/// Reads a private key without a passphrase.
result_of<openssl_ptr<EVP_PKEY>> key_in(const std::string& text);

std::string pem_of(X509* certificate);

std::string pem_of(X509_CRL* revoked);

/// Returns a private key without a passphrase.
std::string pem_of(EVP_PKEY* key);

/// Converts a date of a certificate.
wall_time time_of(const ASN1_TIME* from);

} // namespace caf::raft
