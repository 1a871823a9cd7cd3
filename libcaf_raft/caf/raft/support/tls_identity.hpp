#pragma once

#include "caf/raft/types.hpp"

#include <openssl/types.h>

#include <string>
#include <vector>

// Who a certificate says that its owner is (docs/operate/security.md).

namespace caf::raft {

/// The names in the `subjectAltName` of a certificate.
struct certificate_names {
  /// From URIs `raft://member/ID`; zero for one whose ID is not valid.
  std::vector<server_id> members{};
  /// DNS names in lower case; the first label may be `*`.
  std::vector<std::string> hosts{};
  /// IP addresses, as `inet_ntop` writes them.
  std::vector<std::string> addresses{};
  /// Whether its owner may be a server. A certificate for clients alone is not
  /// that of a member.
  bool is_for_servers = true;
  /// Whether it may be a client, too: members connect to each other.
  bool is_for_clients = true;

  bool operator==(const certificate_names&) const = default;
};

/// Returns an IP address as `inet_ntop` writes it; empty for a name.
std::string usual_ip(const std::string& host);

certificate_names names_in(X509* certificate);

/// Checks that a certificate belongs to a member: it names the member's id or,
/// if it names no id at all, the host of its address.
/// @param address `HOST:PORT`, as others know the member.
/// @returns What is wrong, for people; empty if nothing is.
std::string identity_problem(const certificate_names& names, server_id id,
                             const std::string& address);

/// Checks that a certificate names the host of `HOST:PORT`.
/// @returns What is wrong, for people; empty if nothing is.
std::string host_name_problem(certificate_names names,
                              const std::string& address);

} // namespace caf::raft
