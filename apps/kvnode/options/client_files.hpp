#pragma once

#include "kvnode/options/cli.hpp"
#include "kvnode/requests/tokens.hpp"

#include <caf/raft/error.hpp>
#include <caf/raft/net/tls_context.hpp>

#include <memory>

namespace kvnode {

/// What clients need to get in, read from files that may change.
struct client_files {
  /// Null without TLS.
  std::shared_ptr<raft::tls_context> certificate;
  /// Null if clients need no tokens.
  std::shared_ptr<token_file> tokens;
};

/// Opens the files. The certificate is also that of the member: if the member
/// refuses a new one, clients do not get it either.
raft::result_of<client_files> open_client_files(const options& opts);

} // namespace kvnode
