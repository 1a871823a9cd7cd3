#pragma once

#include "caf/raft/error.hpp"
#include "caf/raft/support/tls_context.hpp"
#include "caf/raft/types.hpp"

#include <string>
#include <vector>

// Issues certificates for the members of a cluster and its clients: for test
// clusters, tests and the simulation.

namespace caf::raft {

/// What a certificate says.
struct certificate_request {
  /// For people, up to 64 bytes.
  std::string name;
  /// Names or IP addresses of its owner.
  std::vector<std::string> hosts{};
  /// The member that it belongs to; none if it belongs to a client.
  server_id member{};
  certificate_period period{};
};

enum class key_algorithm : uint8_t {
  /// Browsers accept it.
  p256,
  /// All signatures have the same size, so that simulations repeat.
  ed25519,
};

/// Returns the certificate of a new authority, which is `tls_files::authority` of
/// all members, and the key with which it issues others.
tls_texts make_authority(key_algorithm keys, const certificate_period& period);

/// Returns a new certificate and its key, with that of `by` as `authority`.
/// @param by An authority: a certificate and its key.
/// @returns `invalid_argument` if a host is not valid, or the authority cannot sign.
result_of<tls_texts> issue_certificate(const tls_texts& by,
                                       const certificate_request& wanted);

} // namespace caf::raft
