#pragma once

#include "caf/raft/http/http_stream.hpp"
#include "caf/raft/support/tls_context.hpp"
#include "caf/raft/tls.hpp"

#include <memory>

namespace caf::raft::admin {

/// Makes streams that encrypt if the client begins with TLS. With `required`,
/// other clients only get an answer that says so.
/// @param certificate Null only if the mode is `off`.
/// @pre If the I/O thread serves clients, the process ignores SIGPIPE: OpenSSL also
///      writes to connections that the client has closed.
stream_opener make_stream_opener(tls_mode mode,
                                 std::shared_ptr<tls_context> certificate);

} // namespace caf::raft::admin
