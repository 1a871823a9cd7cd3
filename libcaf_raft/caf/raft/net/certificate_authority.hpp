#pragma once

#include "caf/raft/error.hpp"
#include "caf/raft/net/openssl_ptr.hpp"
#include "caf/raft/net/tls_context.hpp"
#include "caf/raft/types.hpp"

#include <string>
#include <vector>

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

/// Issues certificates for the members of a cluster and its clients: for test
/// clusters, tests and the simulation.
class certificate_authority {
public:
  enum class key_kind : uint8_t {
    /// Browsers accept it.
    p256,
    /// All signatures have the same size, so that simulations repeat.
    ed25519,
  };

  /// Makes a new authority.
  static certificate_authority create(key_kind keys,
                                      const certificate_period& period);

  /// Continues with an existing one.
  /// @pre The key is that of the certificate.
  certificate_authority(openssl_ptr<X509> certificate,
                        openssl_ptr<EVP_PKEY> key);

  /// Returns a new certificate and its key, with our own one as `authority`.
  /// @returns `invalid_argument` if a host is not valid.
  result_of<tls_texts> issue(const certificate_request& wanted) const;

  /// Its own certificate, `tls_files::authority` of all members, and the key,
  /// with which it can issue others.
  const tls_texts& own() const {
    return own_;
  }

private:
  tls_texts own_;
  openssl_ptr<X509> certificate_;
  openssl_ptr<EVP_PKEY> key_;
};

} // namespace caf::raft
