#include "caf/raft/support/pem.hpp"

#include <openssl/pem.h>

#include <fmt/format.h>

#include <algorithm>
#include <ctime>

namespace caf::raft {

namespace {

openssl_ptr<BIO> pem_reader(const std::string& text) {
  return openssl_ptr<BIO>{
    BIO_new_mem_buf(text.data(), static_cast<int>(text.size()))};
}

/// Returns the text that `write` gives to a `BIO`.
template <class F>
std::string written_by(F write) {
  openssl_ptr<BIO> memory{BIO_new(BIO_s_mem())};
  write(memory.get());
  char* data = nullptr;
  auto size = BIO_get_mem_data(memory.get(), &data);
  return {data, static_cast<size_t>(size)};
}

} // namespace

result_of<certificate_list> certificates_in(const std::string& text,
                                            std::string_view origin) {
  result_of<certificate_list> result{certificate_list{}};
  auto from = pem_reader(text);
  while (auto* x = PEM_read_bio_X509(from.get(), nullptr, nullptr, nullptr))
    result->emplace_back(x);
  // The end of the text is an error for OpenSSL, too.
  auto at_end = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
  auto reason = openssl_error();
  if (!at_end)
    return cannot_use(fmt::format("the {} is damaged: {}", origin, reason));
  if (result->empty())
    return cannot_use(fmt::format("the {} is not in PEM format", origin));
  return result;
}

result_of<openssl_ptr<EVP_PKEY>> key_in(const std::string& text) {
  // OpenSSL would ask for the passphrase on the terminal.
  if (text.find("ENCRYPTED") != text.npos)
    return cannot_use("the key has a passphrase. Expected one without");
  auto from = pem_reader(text);
  if (auto* x = PEM_read_bio_PrivateKey(from.get(), nullptr, nullptr, nullptr))
    return openssl_ptr<EVP_PKEY>{x};
  return cannot_use("the key is not in PEM format: " + openssl_error());
}

std::string pem_of(X509* certificate) {
  return written_by([&](BIO* to) { PEM_write_bio_X509(to, certificate); });
}

std::string pem_of(X509_CRL* revoked) {
  return written_by([&](BIO* to) { PEM_write_bio_X509_CRL(to, revoked); });
}

std::string pem_of(EVP_PKEY* key) {
  return written_by([&](BIO* to) {
    PEM_write_bio_PrivateKey(to, key, nullptr, nullptr, 0, nullptr, nullptr);
  });
}

wall_time time_of(const ASN1_TIME* from) {
  // "No end" is the year 9999, which `wall_time` cannot represent.
  constexpr time_t latest = 7'258'118'400;
  std::tm parts{};
  if (ASN1_TIME_to_tm(from, &parts) != 1)
    return {};
  return wall_time{std::chrono::seconds{std::min(timegm(&parts), latest)}};
}

} // namespace caf::raft
