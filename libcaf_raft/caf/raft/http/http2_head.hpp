#pragma once

#include "caf/raft/time.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace caf::raft::admin {

/// The headers of a request of HTTP/2, while they arrive.
struct http2_head {
  /// Begins the next request. The strings keep their memory.
  void clear();

  /// @param limit Once the lines are longer, no more are kept.
  void add(std::string_view name, std::string_view value, size_t limit);

  bool is_grpc() const {
    return has_grpc_content && method == "POST";
  }

  /// Returns the same headers in the form of HTTP/1.1; `nullopt` if they would mean
  /// something else there.
  /// @pre Not `is_grpc()`.
  std::optional<std::string> as_http_1(bool is_chunked) const;

  std::string method{};
  std::string path{};
  /// The value of `token`, or else of `authorization`.
  std::string token{};
  bool has_token = false;

  // For routes.

  std::string authority{};
  std::string lines{};
  bool has_length = false;
  bool has_invalid_line = false;

  // For gRPC.

  std::optional<timespan> timeout{};
  bool needs_leader = false;
  std::string user_agent{};
  bool has_grpc_content = false;
};

} // namespace caf::raft::admin
