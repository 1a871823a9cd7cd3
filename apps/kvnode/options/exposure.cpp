#include "kvnode/options/exposure.hpp"

#include <caf/raft/data/loopback.hpp>
#include <caf/raft/support/tcp_socket.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace kvnode {

namespace {

/// Whether only this machine can connect to `HOST:PORT`.
bool is_local(const std::string& address) {
  return raft::is_loopback(address) || address.starts_with("localhost:");
}

} // namespace

std::string exposure_warning(const options& opts,
                             const std::vector<std::string>& http) {
  auto& node = opts.node;
  auto& peers = node.listen.empty() ? node.members.at(node.id.value - 1)
                                    : node.listen;
  std::vector<std::string> problems;
  if (!std::all_of(http.begin(), http.end(), &is_local)) {
    auto needs_certificate = opts.client_tls == raft::tls_mode::required
                             && !opts.client_files.authority.empty();
    if (opts.tokens.empty() && !needs_certificate)
      problems.emplace_back("everyone can read and change all keys (--tokens)");
    if (opts.client_tls != raft::tls_mode::required)
      problems.emplace_back("requests are not encrypted (--tls-cert)");
  }
  auto for_peers = raft::parse_listen_addresses(peers);
  if ((!for_peers || !std::ranges::all_of(*for_peers, is_local))
      && node.tls.peers != raft::tls_mode::required)
    problems.emplace_back("everyone can pose as a member (--tls-ca)");
  if (problems.empty())
    return {};
  return fmt::format("this member trusts everyone who can reach it: {}",
                     fmt::join(problems, "; "));
}

} // namespace kvnode
