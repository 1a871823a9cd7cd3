#pragma once

#include "caf/raft/http/routes.hpp"

#include <map>
#include <string>

namespace caf::raft::admin {

/// Files of the console, the web page in `console/`, by their names.
using console_files = std::map<std::string, std::string>;

/// Returns the route `/`, at which browsers get the console and programs get 404. Each
/// of its files is served at `/?NAME`, so that it takes no path from the application.
/// @param more Adds files, or replaces ours. Their names end with `.js`, `.css` or `.svg`.
route_row console_route(const console_files& more = {});

} // namespace caf::raft::admin
