#pragma once

// The formats of gRPC within HTTP/2, as pure functions.

#include "caf/raft/time.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace caf::raft::admin {

/// Each message follows a byte of flags and four with its size.
constexpr size_t grpc_prefix_size = 5;

void append_grpc_prefix(std::string& to, size_t message_size);

/// @pre `prefix` is complete.
size_t grpc_message_size(std::string_view prefix);

bool is_grpc_content(std::string_view content_type);

/// Parses `grpc-timeout`, such as `1500m`.
/// @returns `nullopt` if it is invalid, or too long to matter.
std::optional<timespan> parse_grpc_timeout(std::string_view text);

/// Encodes a text for `grpc-message`. Cuts off a long one: clients limit the size
/// of trailers.
std::string encode_grpc_message(std::string_view text);

} // namespace caf::raft::admin
