#pragma once

#include "caf/raft/detail/bindings.hpp"

#include <cstdint>
#include <string>

namespace caf::raft {

/// Whether connections are encrypted. docs/operate/security.md explains how to change
/// that while a cluster serves.
enum class tls_mode : uint8_t {
  /// No connection uses TLS.
  off,
  /// Connections use TLS if the other side does. Protects against nobody.
  optional,
  /// All connections use TLS.
  required,
};

/// The names of PEM files. They are read again when they change.
struct tls_files {
  /// The certificate of this process, followed by those between it and the
  /// authority.
  std::string certificate;
  /// The private key, without a passphrase.
  std::string key;
  /// The authority that issues the certificates of the other side. Empty: the
  /// other side needs no certificate.
  std::string authority;
  /// Revocation lists of that authority, or one in DER; may be empty. They hold for new
  /// connections. Neither their signatures nor their ages are checked.
  std::string revoked{};

  CAF_RAFT_ALL_MEMBERS(certificate, key, authority, revoked)
};

/// The encryption between members. It is always mutual: each member has a
/// certificate that says who it is.
struct tls_settings {
  tls_mode peers = tls_mode::off;
  tls_files files{};
};

} // namespace caf::raft

CAF_RAFT_BOUND_MEMBERS(caf::raft::tls_files, 3)
