#pragma once

#include "caf/raft/actor.hpp"
#include "caf/raft/detail/absolute_name.hpp"
#include "caf/raft/remote_group.hpp"
#include "caf/raft/tls.hpp"

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/openssl/manager.hpp>

#include <stdexcept>

// TLS for `publish_group` and `remote_group` that also works with 0.3.0. New programs use
// `remote_port_options` and `remote_client_options` instead. Programs
// that include this header must link with it: `-lcaf_openssl`, or CAF::openssl.

namespace caf::raft {

namespace detail {

/// Keeps the errors of one TLS connection from ending others. Applies to all
/// connections of OpenSSL that this process makes from now on.
void isolate_tls_errors();

} // namespace detail

/// Loads CAF's OpenSSL module with a certificate. Call it after `configure`.
/// @param files CAF reads them again for each connection that it makes, and throws
///              if one is missing or the key does not fit the certificate.
///              So replace files only by
///              renaming others. The authority can also be a list of the
///              certificates that are trusted.
/// @throws std::invalid_argument for a revocation list, which CAF cannot use.
inline void configure_tls(actor_system_config& cfg, const tls_files& files) {
  if (!files.revoked.empty())
    throw std::invalid_argument{"configure_tls takes no revocation list"};
  cfg.load<openssl::manager>();
  cfg.set(caf_option("openssl.certificate"),
          detail::absolute_name(files.certificate));
  cfg.set(caf_option("openssl.key"), detail::absolute_name(files.key));
  cfg.set(caf_option("openssl.cafile"), detail::absolute_name(files.authority));
}

/// Encrypted connections. Both sides need a certificate that the other one
/// trusts (`configure_tls`). Host names are not checked, so trust only a
/// certificate authority of your own.
/// @returns None without a certificate: publishing and connecting then fail.
inline io::middleman_actor over_tls(actor_system& sys) {
  auto& manager = sys.openssl_manager();
  if (!manager.authentication_enabled())
    return {};
  detail::isolate_tls_errors();
  return manager.actor_handle();
}

} // namespace caf::raft
