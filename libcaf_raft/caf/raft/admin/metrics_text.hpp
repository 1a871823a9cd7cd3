#pragma once

#include "caf/raft/http/http_counters.hpp"
#include "caf/raft/metrics.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace caf::raft::admin {

/// The HTTP server at one moment.
struct http_numbers {
  answer_counts answers;
  size_t connections = 0;
  size_t max_connections = 0;
  /// The size of all answers that clients have not read.
  size_t unread_bytes = 0;
  /// Not set if the server speaks no gRPC.
  std::optional<call_counts> calls{};
  /// These count only if `calls` is set.
  size_t http2_connections = 0;
  size_t max_http2_connections = 0;
};

/// Returns metrics in the text format of Prometheus, version 0.0.4.
/// docs/reference/metrics.md lists them.
/// @param prefix Begins the names of those of the server.
std::string metrics_text(const std::vector<metric>& all,
                         const http_numbers& http, std::string_view prefix);

} // namespace caf::raft::admin
