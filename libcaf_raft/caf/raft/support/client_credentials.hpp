#pragma once

#include "caf/raft/log.hpp"
#include "caf/raft/support/client_tokens.hpp"
#include "caf/raft/support/tls_context.hpp"

#include <functional>
#include <memory>

namespace caf::raft::admin {

/// Returns a further check for the successors of a certificate, or null.
using check_maker
  = std::function<tls_context::certificate_check(const tls_context&)>;

/// Reads the certificate of a server. Refuses it, and later its successors, if no client
/// could connect.
result_of<std::shared_ptr<tls_context>>
open_for_clients(const tls_files& files, const check_maker& make_check = {});

/// What clients need to get in, read from files that may change.
struct client_files {
  /// Null without TLS.
  std::shared_ptr<tls_context> certificate;
  /// Null if clients need no tokens.
  std::shared_ptr<token_file> tokens;

  /// Reads the files again that have changed, and logs what came of it. Call it once in
  /// each `file_check_interval`, always from the same thread.
  void refresh(const logger& say) const;
};

/// Reads those files that have a name, and logs the tokens that it leaves out.
result_of<client_files> open_client_files(const tls_files& tls,
                                          const std::string& tokens,
                                          const logger& say);

} // namespace caf::raft::admin
