#include "caf/raft/support/certificate_authority.hpp"

#include "caf/raft/assert.hpp"
#include "caf/raft/support/automatic_certificate.hpp"
#include "caf/raft/support/pem.hpp"

#include <openssl/rand.h>

#include <fmt/format.h>

#include <array>
#include <cstdint>

namespace caf::raft {

namespace {

openssl_ptr<EVP_PKEY> make_key(bool is_ed25519) {
  auto* result = is_ed25519
                   ? EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519")
                   : EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256");
  CAF_RAFT_ASSERT(result != nullptr);
  return openssl_ptr<EVP_PKEY>{result};
}

/// Returns a random number whose encoding always has the same size.
uint64_t draw_serial() {
  uint64_t result = 0;
  RAND_bytes(reinterpret_cast<unsigned char*>(&result), sizeof(result));
  return (result >> 2) | (uint64_t{1} << 62);
}

/// Makes a certificate without extensions and signature.
openssl_ptr<X509> make_certificate(const std::string& name, EVP_PKEY* key,
                                   const certificate_period& period) {
  openssl_ptr<X509> result{X509_new()};
  auto* serial = X509_get_serialNumber(result.get());
  auto* subject = X509_get_subject_name(result.get());
  auto* text = reinterpret_cast<const unsigned char*>(name.c_str());
  auto ok = X509_set_version(result.get(), X509_VERSION_3) == 1
            && ASN1_INTEGER_set_uint64(serial, draw_serial()) == 1
            && X509_NAME_add_entry_by_txt(subject, "CN", MBSTRING_UTF8, text,
                                          -1, -1, 0)
                 == 1
            && X509_set_pubkey(result.get(), key) == 1;
  CAF_RAFT_ASSERT(ok);
  ASN1_TIME_set(X509_getm_notBefore(result.get()), seconds_of(period.from));
  ASN1_TIME_set(X509_getm_notAfter(result.get()), seconds_of(period.until));
  return result;
}

/// Adds an extension in the syntax of OpenSSL's configuration files.
/// @returns Whether the value is valid.
bool extend(X509* certificate, X509* issuer, int kind,
            const std::string& value) {
  X509V3_CTX context{};
  X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
  openssl_ptr<X509_EXTENSION> extension{
    X509V3_EXT_conf_nid(nullptr, &context, kind, value.c_str())};
  return extension != nullptr
         && X509_add_ext(certificate, extension.get(), -1) == 1;
}

bool sign(X509* certificate, X509* issuer, EVP_PKEY* key) {
  auto* digest = EVP_PKEY_is_a(key, "ED25519") == 1 ? nullptr : EVP_sha256();
  return X509_set_issuer_name(certificate, X509_get_subject_name(issuer)) == 1
         && X509_sign(certificate, key, digest) > 0;
}

/// Returns the value of `subjectAltName`.
std::string alternative_names(const certificate_request& wanted) {
  std::string result;
  if (wanted.member)
    result = fmt::format("URI:raft://member/{}", wanted.member.value);
  for (auto& x : wanted.hosts)
    result += fmt::format("{}{}:{}", result.empty() ? "" : ",",
                          usual_ip(x).empty() ? "DNS" : "IP", x);
  return result;
}

tls_texts authority_with(const openssl_ptr<EVP_PKEY>& key,
                         const certificate_period& period) {
  auto made = make_certificate("kvnode test authority", key.get(), period);
  auto* own = made.get();
  auto ok = extend(own, own, NID_basic_constraints, "critical,CA:TRUE")
            && extend(own, own, NID_key_usage, "critical,keyCertSign,cRLSign")
            && extend(own, own, NID_subject_key_identifier, "hash")
            && sign(own, own, key.get());
  CAF_RAFT_ASSERT(ok);
  return {pem_of(own), pem_of(key.get())};
}

result_of<tls_texts> issue_by(const tls_texts& by,
                              const certificate_request& wanted,
                              bool is_for_servers) {
  auto chain = certificates_in(by.certificate, "authority").value();
  auto signer = key_in(by.key).value();
  auto key = make_key(EVP_PKEY_is_a(signer.get(), "ED25519") == 1);
  auto result = make_certificate(wanted.name, key.get(), wanted.period);
  auto* own = result.get();
  auto* issuer = chain.front().get();
  auto names = alternative_names(wanted);
  auto ok = extend(own, issuer, NID_basic_constraints, "critical,CA:FALSE")
            && extend(own, issuer, NID_key_usage, "critical,digitalSignature")
            && extend(own, issuer, NID_ext_key_usage,
                      is_for_servers ? "serverAuth,clientAuth" : "clientAuth")
            && extend(own, issuer, NID_subject_key_identifier, "hash")
            && extend(own, issuer, NID_authority_key_identifier,
                      "keyid,issuer");
  if (!names.empty() && !extend(own, issuer, NID_subject_alt_name, names)) {
    ERR_clear_error();
    return cannot_use(fmt::format("'{}' cannot be in a certificate", names));
  }
  if (!ok || !sign(own, issuer, signer.get()))
    return cannot_use("this authority cannot issue certificates: "
                      + openssl_error());
  return tls_texts{pem_of(own), pem_of(key.get()), pem_of(issuer)};
}

} // namespace

tls_texts make_authority(key_algorithm keys, const certificate_period& period) {
  return authority_with(make_key(keys == key_algorithm::ed25519), period);
}

result_of<tls_texts> issue_certificate(const tls_texts& by,
                                       const certificate_request& wanted) {
  return issue_by(by, wanted, static_cast<bool>(wanted.member));
}

result_of<tls_texts>
automatic_certificate(tls_purpose purpose,
                      const std::vector<std::string>& hosts,
                      const certificate_period& period) {
  constexpr std::array<unsigned char, 32> zeros{};
  auto key = purpose == tls_purpose::clients
               ? make_key(false)
               : openssl_ptr<EVP_PKEY>{EVP_PKEY_new_raw_private_key(
                 EVP_PKEY_ED25519, nullptr, zeros.data(), zeros.size())};
  return issue_by(authority_with(key, period),
                  {.name = "automatic", .hosts = hosts, .period = period},
                  true);
}

} // namespace caf::raft
