#include "caf/raft/support/revocation.hpp"

#include "caf/raft/support/pem.hpp"
#include "caf/raft/support/watched_files.hpp"

#include <openssl/pem.h>

namespace caf::raft {

namespace {

bool is_revoked(X509_STORE_CTX* check, X509* certificate) {
  auto* lists = X509_STORE_CTX_get1_crls(check,
                                         X509_get_issuer_name(certificate));
  auto result = false;
  for (int i = 0; !result && i < sk_X509_CRL_num(lists); ++i)
    result = X509_CRL_get0_by_cert(sk_X509_CRL_value(lists, i), nullptr,
                                   certificate)
             == 1;
  sk_X509_CRL_pop_free(lists, X509_CRL_free);
  return result;
}

/// OpenSSL's own check would refuse everybody once a list is outdated.
int verify_unrevoked(X509_STORE_CTX* check, void*) {
  if (X509_verify_cert(check) != 1)
    return 0;
  auto* chain = X509_STORE_CTX_get0_chain(check);
  for (int i = 0; i < sk_X509_num(chain); ++i)
    if (is_revoked(check, sk_X509_value(chain, i))) {
      X509_STORE_CTX_set_error(check, X509_V_ERR_CERT_REVOKED);
      return 0;
    }
  return 1;
}

} // namespace

result_of<std::string> read_revocations(const std::string& name) {
  openssl_ptr<BIO> file{BIO_new_file(name.c_str(), "rb")};
  openssl_ptr<X509_CRL> der{file ? d2i_X509_CRL_bio(file.get(), nullptr)
                                 : nullptr};
  ERR_clear_error();
  return der ? pem_of(der.get()) : read_file(name);
}

result_of<done> refuse_revoked(SSL_CTX* to, const std::string& pem) {
  openssl_ptr<BIO> from{
    BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size()))};
  auto has_any = false;
  while (openssl_ptr<X509_CRL> x{
    PEM_read_bio_X509_CRL(from.get(), nullptr, nullptr, nullptr)}) {
    if (X509_STORE_add_crl(SSL_CTX_get_cert_store(to), x.get()) != 1)
      return cannot_use("cannot use the revocation list: " + openssl_error());
    has_any = true;
  }
  auto at_end = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
  ERR_clear_error();
  if (!has_any || !at_end)
    return cannot_use(
      "the revocation list is damaged, or neither in PEM nor in DER");
  SSL_CTX_set_cert_verify_callback(to, verify_unrevoked, nullptr);
  return done{};
}

} // namespace caf::raft
