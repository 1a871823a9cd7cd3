#pragma once

// The paths outside of `api_prefix`: those of raftexample, CKite and the releases up to
// 0.2.0. Any other path there is the name of a key, so none may be added.

#include "kvnode/requests/route_table.hpp"

namespace kvnode {

/// Returns null for a bare path.
const route_row* find_released_route(std::string_view path, http_method method);

/// The route of raftexample's paths, which name a key or a member.
const route_row& bare_route();

} // namespace kvnode
