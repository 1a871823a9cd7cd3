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

/// Whether this is a trusted authority, or one right below it that our own chain has.
bool knows_issuer(SSL_CTX* context, const X509_NAME* issuer) {
  auto is_it = [=](const X509_NAME* x) {
    return X509_NAME_cmp(x, issuer) == 0;
  };
  auto* trusted = X509_STORE_get1_all_certs(SSL_CTX_get_cert_store(context));
  auto result = false;
  for (int i = 0; i < sk_X509_num(trusted); ++i) {
    auto* x = sk_X509_value(trusted, i);
    result = result || is_it(X509_get_subject_name(x));
  }
  STACK_OF(X509)* chain = nullptr;
  SSL_CTX_get0_chain_certs(context, &chain);
  for (int i = 0; i < sk_X509_num(chain); ++i) {
    auto* own = sk_X509_value(chain, i);
    for (int j = 0; j < sk_X509_num(trusted); ++j)
      result = result
               || (is_it(X509_get_subject_name(own))
                   && X509_check_issued(sk_X509_value(trusted, j), own)
                        == X509_V_OK);
  }
  sk_X509_pop_free(trusted, X509_free);
  return result;
}

/// Counts the first and the last lines of lists in PEM, in any encoding. OpenSSL skips
/// whatever it does not recognize, so this tells how many lists it has to find.
size_t count_borders(std::string text) {
  constexpr std::string_view border = "CRL--";
  std::erase(text, '\0');
  size_t result = 0;
  for (auto i = text.find(border); i != text.npos; i = text.find(border, i + 1))
    ++result;
  return result;
}

/// Looks for a short sequence that begins with an object identifier, as every list has.
bool has_der(std::string_view file) {
  for (size_t i = 2; i < file.size(); ++i)
    if (file[i] == V_ASN1_OBJECT && file[i - 1] != 0
        && file[i - 2] == (V_ASN1_SEQUENCE | V_ASN1_CONSTRUCTED))
      return true;
  return false;
}

} // namespace

result_of<std::string> read_revocations(const std::string& name) {
  // `read_file` is for text, and would change the bytes of DER.
  auto raw = read_bytes(name);
  if (!raw)
    return raw;
  const auto* next = reinterpret_cast<const unsigned char*>(raw->data());
  const auto* end = next + raw->size();
  std::string converted;
  while (openssl_ptr<X509_CRL> x{d2i_X509_CRL(nullptr, &next, end - next)})
    converted += pem_of(x.get());
  ERR_clear_error();
  if (converted.empty()) {
    auto text = read_file(name);
    if (text && (has_der(*raw) || count_borders(*raw) != count_borders(*text)))
      return cannot_use("the revocation list " + name
                        + " is damaged, or mixes PEM, DER or encodings");
    return text;
  }
  if (next != end)
    return cannot_use("the end of the revocation list " + name + " is damaged");
  return converted;
}

result_of<done> refuse_revoked(SSL_CTX* to, const std::string& pem,
                               SSL_CTX* before) {
  if ((SSL_CTX_get_verify_mode(to) & SSL_VERIFY_PEER) == 0)
    return cannot_use("a revocation list keeps nobody out without the "
                      "authority whose certificates it revokes");
  openssl_ptr<BIO> from{
    BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size()))};
  size_t count = 0;
  auto has_effect = false;
  while (openssl_ptr<X509_CRL> x{
    PEM_read_bio_X509_CRL(from.get(), nullptr, nullptr, nullptr)}) {
    if (X509_STORE_add_crl(SSL_CTX_get_cert_store(to), x.get()) != 1)
      return cannot_use("cannot use the revocation list: " + openssl_error());
    ++count;
    const auto* issuer = X509_CRL_get_issuer(x.get());
    has_effect = has_effect || knows_issuer(to, issuer)
                 || (before != nullptr && knows_issuer(before, issuer));
  }
  auto at_end = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
  ERR_clear_error();
  if (count == 0 || !at_end)
    return cannot_use(
      "the revocation list is damaged, or neither in PEM nor in DER");
  if (count_borders(pem) != 2 * count)
    return cannot_use("one of the revocation lists is damaged, indented, "
                      "commented out, or in another encoding. The file must "
                      "have only whole lists, in plain ASCII");
  if (!has_effect)
    return cannot_use("the revocation list is of another authority. If that is "
                      "below the trusted one, add it to the file of that");
  SSL_CTX_set_cert_verify_callback(to, verify_unrevoked, nullptr);
  return done{};
}

bool revokes_new_certificate(SSL_CTX* context, SSL_CTX* before) {
  auto* own = SSL_CTX_get0_certificate(context);
  if (before != nullptr && X509_cmp(own, SSL_CTX_get0_certificate(before)) == 0)
    return false;
  openssl_ptr<X509_STORE_CTX> check{X509_STORE_CTX_new()};
  return X509_STORE_CTX_init(check.get(), SSL_CTX_get_cert_store(context), own,
                             nullptr)
           == 1
         && is_revoked(check.get(), own);
}

} // namespace caf::raft
