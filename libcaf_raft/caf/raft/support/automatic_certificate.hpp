#pragma once

#include "caf/raft/support/tls_context.hpp"

namespace caf::raft {

/// Makes a server's certificate that encrypts, but proves nothing. All those for members
/// have the same authority, whose key everybody knows.
/// @returns `invalid_argument` if a host is not valid.
result_of<tls_texts>
automatic_certificate(tls_purpose purpose,
                      const std::vector<std::string>& hosts,
                      const certificate_period& period);

} // namespace caf::raft
