#pragma once

#include "caf/raft/admin.hpp"

#include <string>
#include <string_view>

namespace caf::raft::admin {

constexpr size_t max_idempotency_key_bytes = 255;

/// Describes `server_settings::json` in OpenAPI 3.1.
/// @param prefix Groups whose names begin otherwise are left out.
std::string openapi_document(const server_settings& cfg,
                             std::string_view prefix);

} // namespace caf::raft::admin
