#pragma once

#include "caf/raft/error.hpp"
#include "caf/raft/log.hpp"
#include "caf/raft/status.hpp"
#include "caf/raft/support/tls_identity.hpp"
#include "caf/raft/support/watched_files.hpp"
#include "caf/raft/time.hpp"
#include "caf/raft/tls.hpp"

#include <openssl/types.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <ctime>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

namespace caf::raft {

/// After this many bytes a connection must replace its key: an AES key is good
/// for about six times as many (RFC 8446, section 5.5).
constexpr uint64_t tls_bytes_per_key = uint64_t{64} << 30;

/// Whose connections a certificate protects.
enum class tls_purpose : uint8_t {
  /// Those between members: each has a certificate of the same authority.
  members,
  /// Those of clients. They need a certificate only if there is an authority.
  clients,
  /// Those that this process opens as a client. It needs the authority, but a certificate
  /// only if the other side asks for one.
  to_servers,
};

/// The contents of `tls_files`.
struct tls_texts {
  std::string certificate;
  std::string key;
  std::string authority{};
  std::string revoked{};

  CAF_RAFT_ALL_MEMBERS(certificate, key, authority, revoked)
};

/// When a certificate is valid, as far as those are that it depends on.
struct certificate_period {
  wall_time from{};
  wall_time until{};

  bool operator==(const certificate_period&) const = default;
};

/// Returns a time as OpenSSL and the C library take it.
time_t seconds_of(wall_time x);

/// The certificate of this process, in the form that OpenSSL needs for a
/// connection: TLS 1.3 only. Independent of actors and sockets; all functions
/// can be called from any thread.
class tls_context {
public:
  /// A certificate that is ready for use, and what it says.
  struct loaded {
    std::shared_ptr<SSL_CTX> context;
    certificate_period period;
    certificate_names names;
  };

  /// Reads the files. Their names may be relative to the present working
  /// directory.
  /// @returns `invalid_argument` with the reason if they do not exist, do not
  ///          fit together, members would not trust this certificate, or a
  ///          handshake with it fails. One that has expired is no error, nor is
  ///          one for servers or clients alone: see `present`.
  static result_of<std::shared_ptr<tls_context>> open(const tls_files& files,
                                                      tls_purpose purpose);

  /// The same without files.
  static result_of<std::shared_ptr<tls_context>> make(const tls_texts& texts,
                                                      tls_purpose purpose);

  /// Returns what a connection needs that begins now. Existing connections keep
  /// what they have.
  std::shared_ptr<SSL_CTX> current() const;

  loaded present() const;

  certificate_status status(wall_time now) const;

  /// Says what is wrong with a certificate, for people; empty if nothing is.
  /// @param names Those in the certificate.
  using certificate_check = std::function<std::string(
    const tls_texts& texts, const certificate_names& names)>;

  /// From now on, a certificate with a problem replaces none. Call it before
  /// other threads use this object.
  void check_next(certificate_check problem_of);

  /// Reads the files again if they have changed. Call it every second or so,
  /// always from the same thread.
  /// @returns Whether there is a new certificate, as `watched_files::refresh`.
  ///          If the files cannot be used, the former certificate stays.
  result_of<bool> refresh();

  /// Calls `refresh`, and says when the certificate has changed and when it
  /// expires. Call it once in each `file_check_interval`, always from the same
  /// thread.
  void watch(const logger& say, wall_time now);

  /// Replaces the certificate, unless the new one cannot be used, or is not
  /// valid at this time while the present one is.
  result_of<done> replace(const tls_texts& texts);

private:
  tls_context(tls_purpose purpose, const tls_files& files);

  /// @throws std::runtime_error with the reason if the texts cannot be used.
  /// @returns It, and the periods of the certificates that it depends on, its own first.
  std::pair<loaded, std::vector<certificate_period>>
  load(const tls_texts& texts) const;

  void warn(const logger& say, wall_time now);

  const tls_purpose purpose_;
  certificate_check problem_of_;
  std::atomic<bool> is_outdated_ = false;
  mutable std::mutex mutex_;
  loaded present_;
  /// The lifetime of the authority that ends before the certificate; zero if none does.
  timespan authority_lasts_{};

  // Only for `refresh` and `watch`:

  tls_files names_;
  watched_files files_{
    {names_.certificate, names_.key, names_.authority, names_.revoked}};
  /// No warning is repeated before.
  wall_time next_warning_{};
};

/// How often the files of certificates are checked.
inline constexpr timespan file_check_interval = std::chrono::seconds(1);

namespace detail {

/// For `node::report_certificate`. Programs that include node.hpp may have a `tls_context` of their own.
struct reported_certificate {
  std::shared_ptr<const tls_context> context;
};

} // namespace detail

} // namespace caf::raft

CAF_RAFT_BOUND_MEMBERS(caf::raft::tls_texts, 3)
