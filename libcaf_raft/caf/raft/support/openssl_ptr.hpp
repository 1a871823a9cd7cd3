#pragma once

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <memory>
#include <string>
#include <tuple>

namespace caf::raft {

/// Frees objects of OpenSSL.
struct openssl_free {
  template <class T>
  void operator()(T* x) const {
    std::tuple by_type{&BIO_vfree,          &EVP_PKEY_free,
                       &GENERAL_NAMES_free, &SSL_free,
                       &X509_free,          &X509_EXTENSION_free,
                       &X509_CRL_free,      &X509_STORE_CTX_free};
    std::get<void (*)(T*)>(by_type)(x);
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
