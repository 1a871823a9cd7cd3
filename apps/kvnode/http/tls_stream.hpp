#pragma once

#include "kvnode/http/http_stream.hpp"

#include <caf/raft/net/tls_context.hpp>
#include <caf/raft/tls.hpp>

#include <memory>

namespace kvnode {

/// Makes streams that encrypt if the client begins with TLS. With `required`,
/// other clients only get an answer that says so.
/// @param certificate Null only if the mode is `off`.
/// @pre The process ignores SIGPIPE: OpenSSL also writes to connections that the
///      client has closed.
stream_opener
make_stream_opener(raft::tls_mode mode,
                   std::shared_ptr<raft::tls_context> certificate);

} // namespace kvnode
