#pragma once

#include "caf/raft/admin.hpp"

namespace caf::raft::admin {

/// Returns the routes for `server_settings::json`, which refer to the settings. Their
/// calls go to the `request_router`.
/// @returns `invalid_argument` if a setting is invalid, or a name is ambiguous.
result_of<route_rows> request_routes(const server_settings& cfg);

} // namespace caf::raft::admin
