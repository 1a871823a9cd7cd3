#include "kvnode/options/client_files.hpp"

#include <caf/raft/support/tls_identity.hpp>
#include <caf/raft/support/watched_files.hpp>

#include <string>

namespace kvnode {

namespace {

using certificate_check = raft::tls_context::certificate_check;

/// Returns what the member checks before it takes a new certificate; null
/// without TLS between members.
certificate_check check_of_member(const raft::tls_context& certificate,
                                  const options& opts) {
  auto& tls = opts.node.tls;
  if (tls.peers == raft::tls_mode::off || opts.has_serving_certificate())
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

} // namespace

raft::result_of<client_files> open_client_files(const options& opts) {
  client_files result;
  if (opts.serves_tls()) {
    auto found = raft::admin::open_for_clients(
      opts.client_files,
      [&](auto& certificate) { return check_of_member(certificate, opts); });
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
