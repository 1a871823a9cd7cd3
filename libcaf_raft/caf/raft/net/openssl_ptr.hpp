#pragma once

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <memory>
#include <string>

namespace caf::raft {

/// Frees objects of OpenSSL.
struct openssl_free {
  void operator()(BIO* x) const {
    BIO_free(x);
  }

  void operator()(EVP_PKEY* x) const {
    EVP_PKEY_free(x);
  }

  void operator()(GENERAL_NAMES* x) const {
    GENERAL_NAMES_free(x);
  }

  void operator()(SSL* x) const {
    SSL_free(x);
  }

  void operator()(X509* x) const {
    X509_free(x);
  }

  void operator()(X509_EXTENSION* x) const {
    X509_EXTENSION_free(x);
  }

  void operator()(X509_STORE_CTX* x) const {
    X509_STORE_CTX_free(x);
  }
};

template <class T>
using openssl_ptr = std::unique_ptr<T, openssl_free>;

/// Returns the reason of the first error that this thread has met since the
/// last call, and forgets all of them.
inline std::string openssl_error() {
  auto code = ERR_get_error();
  ERR_clear_error();
  auto* reason = ERR_reason_error_string(code);
  return reason == nullptr ? "unknown error" : reason;
}

} // namespace caf::raft
