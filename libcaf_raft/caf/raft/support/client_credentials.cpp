#include "caf/raft/support/client_credentials.hpp"

#include "caf/raft/support/pem.hpp"
#include "caf/raft/support/watched_files.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <string>

namespace caf::raft::admin {

namespace {

/// Whether OpenSSL would accept any client of this authority.
bool admits_clients(X509* authority, int security_level) {
  constexpr std::array bits_of_level{0, 80, 112, 128, 192, 256};
  auto level = static_cast<size_t>(std::clamp(security_level, 0, 5));
  return (X509_get_extended_key_usage(authority) & XKU_SSL_CLIENT) != 0
         && EVP_PKEY_get_security_bits(X509_get0_pubkey(authority))
              >= bits_of_level[level];
}

/// Says why no client could connect; empty if some can.
/// @param authority The text of that of the clients; empty if there is none.
std::string problem_for_clients(const certificate_names& names,
                                const std::string& authority,
                                int security_level) {
  if (!names.is_for_servers)
    return "the certificate is not for servers, so clients would refuse it. "
           "Expected serverAuth in its extendedKeyUsage";
  if (authority.empty())
    return {};
  auto all = certificates_in(authority, "authority");
  if (!all)
    return all.error().text;
  for (auto& x : *all)
    if (admits_clients(x.get(), security_level))
      return {};
  return "no client of the authority would be accepted: its "
         "key is too short, or its extendedKeyUsage lacks clientAuth";
}

} // namespace

result_of<std::shared_ptr<tls_context>>
open_for_clients(const tls_files& files, const check_maker& make_check) {
  if (files.certificate.empty() || files.key.empty())
    return failure{errc::invalid_argument,
                   "TLS needs both a certificate and its key"};
  auto result = tls_context::open(files, tls_purpose::clients);
  if (!result)
    return result;
  auto& certificate = **result;
  auto level = SSL_CTX_get_security_level(certificate.current().get());
  auto authority = files.authority.empty() ? std::string{}
                                           : read_file(files.authority);
  if (!authority)
    return authority.error();
  if (auto problem = problem_for_clients(certificate.present().names,
                                         *authority, level);
      !problem.empty())
    return failure{errc::invalid_argument,
                   "cannot use " + files.certificate + ": " + problem};
  certificate.check_next(
    [level, further = make_check ? make_check(certificate) : nullptr](
      const tls_texts& texts, const certificate_names& names) {
      auto problem = problem_for_clients(names, texts.authority, level);
      return problem.empty() && further ? further(texts, names) : problem;
    });
  return result;
}

result_of<client_files> open_client_files(const tls_files& tls,
                                          const std::string& tokens,
                                          const logger& say) {
  client_files result;
  if (!tls.certificate.empty() || !tls.key.empty() || !tls.authority.empty()
      || !tls.revoked.empty()) {
    auto found = open_for_clients(tls);
    if (!found)
      return found.error();
    result.certificate = *found;
  }
  if (!tokens.empty()) {
    auto found = token_file::open(tokens);
    if (!found)
      return found.error();
    result.tokens = *found;
    for (auto& x : result.tokens->left_out())
      say.error(fmt::format("{}, {}", tokens, x));
  }
  return result;
}

void client_files::refresh(const logger& say) const {
  if (certificate)
    if (auto ok = certificate->refresh(); !ok)
      say.error("for clients: " + ok.error().text);
  if (!tokens)
    return;
  auto is_new = tokens->refresh();
  if (!is_new)
    say.error(is_new.error().text + ". The former tokens stay in use");
  else if (*is_new)
    say.info(fmt::format("there are {} tokens now", tokens->current()->size()));
}

} // namespace caf::raft::admin
