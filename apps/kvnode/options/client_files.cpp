#include "kvnode/options/client_files.hpp"

#include <caf/raft/net/pem.hpp>
#include <caf/raft/net/tls_identity.hpp>
#include <caf/raft/net/watched_files.hpp>

#include <algorithm>
#include <array>
#include <string>

namespace kvnode {

namespace {

using certificate_check = raft::tls_context::certificate_check;

/// Whether OpenSSL would accept any client of this authority.
bool admits_clients(X509* authority, int security_level) {
  constexpr std::array bits_of_level{0, 80, 112, 128, 192, 256};
  auto level = static_cast<size_t>(std::clamp(security_level, 0, 5));
  return (X509_get_extended_key_usage(authority) & XKU_SSL_CLIENT) != 0
         && EVP_PKEY_get_security_bits(X509_get0_pubkey(authority))
              >= bits_of_level[level];
}

/// Says why no client could connect; empty if some can.
/// @param authority The text of `--tls-client-ca`; empty if there is none.
std::string problem_for_clients(const raft::certificate_names& names,
                                const std::string& authority,
                                int security_level) {
  if (!names.is_for_servers)
    return "the certificate is not for servers, so clients would refuse it. "
           "Expected serverAuth in its extendedKeyUsage";
  if (authority.empty())
    return {};
  auto all = raft::certificates_in(authority, "authority");
  if (!all)
    return all.error().text;
  for (auto& x : *all)
    if (admits_clients(x.get(), security_level))
      return {};
  return "no client of the authority in --tls-client-ca would be accepted: its "
         "key is too short, or its extendedKeyUsage lacks clientAuth";
}

/// Returns what the member checks before it takes a new certificate; null
/// without TLS between members.
certificate_check check_of_member(const raft::tls_context& certificate,
                                  const options& opts) {
  auto& tls = opts.node.tls;
  if (tls.peers == raft::tls_mode::off)
    return nullptr;
  auto problem_of = [id = opts.node.id,
                     address = opts.node.members.at(opts.node.id.value - 1)](
                      const raft::certificate_names& names) {
    return raft::identity_problem(names, id, address);
  };
  // With `optional`, a member starts with a certificate that does not name it.
  auto is_named = problem_of(certificate.present().names).empty();
  return [=, authority = tls.files.authority](
           const raft::tls_texts& texts, const raft::certificate_names& names) {
    auto trusted = raft::read_file(authority);
    if (!trusted)
      return trusted.error().text;
    auto as_member = raft::tls_context::make(
      {texts.certificate, texts.key, *trusted}, raft::tls_purpose::members);
    if (!as_member)
      return as_member.error().text;
    return is_named ? problem_of(names) : std::string{};
  };
}

raft::result_of<std::shared_ptr<raft::tls_context>>
open_for_clients(const options& opts) {
  auto& files = opts.client_files;
  auto result = raft::tls_context::open(files, raft::tls_purpose::clients);
  if (!result)
    return result;
  auto& certificate = **result;
  auto level = SSL_CTX_get_security_level(certificate.current().get());
  auto authority = files.authority.empty() ? std::string{}
                                           : raft::read_file(files.authority);
  if (!authority)
    return authority.error();
  if (auto problem = problem_for_clients(certificate.present().names,
                                         *authority, level);
      !problem.empty())
    return raft::failure{raft::errc::invalid_argument,
                         "cannot use " + files.certificate + ": " + problem};
  certificate.check_next(
    [level, of_member = check_of_member(certificate, opts)](
      const raft::tls_texts& texts, const raft::certificate_names& names) {
      auto problem = problem_for_clients(names, texts.authority, level);
      return problem.empty() && of_member ? of_member(texts, names) : problem;
    });
  return result;
}

} // namespace

raft::result_of<client_files> open_client_files(const options& opts) {
  client_files result;
  if (opts.client_tls != raft::tls_mode::off) {
    auto found = open_for_clients(opts);
    if (!found)
      return found.error();
    result.certificate = *found;
  }
  if (!opts.tokens.empty()) {
    auto found = token_file::open(opts.tokens);
    if (!found)
      return found.error();
    result.tokens = *found;
  }
  return result;
}

} // namespace kvnode
