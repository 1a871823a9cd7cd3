#pragma once

#include "caf/raft/support/tls_session.hpp"

#include "process/support/waiting.hpp"

#include <memory>
#include <string>
#include <string_view>

namespace caf::raft {

class tls_context;

} // namespace caf::raft

// The client's end of TLS, for sockets that their owner reads and writes.

namespace harness {

/// Completes the handshake on a new connection.
/// @returns Null if that fails or takes too long.
std::unique_ptr<caf::raft::tls_session>
start_tls(int fd, const caf::raft::tls_context& certificate,
          const deadline& limit);

/// Decrypts received bytes and appends the result to `to`. That may be nothing
/// if TLS needs more.
/// @returns False if the connection cannot go on.
bool decrypt(caf::raft::tls_session& session, std::string_view arrived,
             std::string& to);

} // namespace harness
