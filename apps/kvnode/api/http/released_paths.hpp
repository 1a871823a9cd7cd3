#pragma once

// The paths outside of `api_prefix`: those of raftexample, CKite and the releases up to
// 0.2.0. Any other path there is the name of a key, so none may be added.

#include "kvnode/api/http/route_table.hpp"

namespace kvnode {

/// @param to Has the routes below the prefix already.
/// @param ckite As for `add_routes`.
void add_released_paths(route_options& to,
                        const std::shared_ptr<const server_facts>& facts,
                        bool ckite);

} // namespace kvnode
