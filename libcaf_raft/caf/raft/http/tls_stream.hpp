#pragma once

#include "caf/raft/detail/bindings.hpp"
#include "caf/raft/http/http_stream.hpp"
#include "caf/raft/support/tls_context.hpp"
#include "caf/raft/tls.hpp"

#include <cstdint>
#include <memory>

namespace caf::raft::admin {

enum class tls_version : uint8_t { v1_2, v1_3 };

struct tls_rules {
  tls_version oldest = tls_version::v1_3;
  /// The suites of TLS 1.2 that clients may use, by their names at IANA; empty: all good ones.
  std::vector<std::string> ciphers{};
  tls_version newest = tls_version::v1_3;

  CAF_RAFT_ALL_MEMBERS(oldest, ciphers, newest)
};

/// Returns whether this is the name of any suite, be it a weak one or one of TLS 1.3.
bool is_known_cipher(const std::string& name);

/// Returns whether a suite of TLS 1.2 has only the parts that 1.3 has kept.
bool is_good_cipher(const std::string& name);

/// Makes streams that encrypt if the client begins with TLS. With `required`,
/// other clients only get an answer that says so.
/// @param mode_of Gets the socket of each connection.
/// @param certificate Null only if all modes are `off`. No other opener may have it.
/// @pre If the I/O thread serves clients, the process ignores SIGPIPE: OpenSSL also
///      writes to connections that the client has closed.
stream_opener make_stream_opener(std::function<tls_mode(int)> mode_of,
                                 std::shared_ptr<tls_context> certificate,
                                 tls_rules rules);

/// The same with one mode for all.
stream_opener make_stream_opener(tls_mode mode,
                                 std::shared_ptr<tls_context> certificate,
                                 tls_version oldest = tls_version::v1_3);

} // namespace caf::raft::admin

CAF_RAFT_BOUND_MEMBERS(caf::raft::admin::tls_rules, 2)
