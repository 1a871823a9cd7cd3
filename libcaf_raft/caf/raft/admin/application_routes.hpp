#pragma once

#include "caf/raft/admin.hpp"
#include "caf/raft/running_groups.hpp"

#include <memory>

namespace caf::raft::admin {

/// Returns the routes of a server: ours and those of the application, each below
/// `api_prefix` and at the top. They refer to the settings.
/// @returns `invalid_argument` if a route, an origin or a file of the console is invalid.
result_of<route_options>
routes_of(const server_settings& cfg,
          const std::shared_ptr<const running_groups>& groups,
          const logger& say);

} // namespace caf::raft::admin
