#pragma once

// Unknown parameters are ignored, but a dry run must never become a change.

#include "caf/raft/http/routes.hpp"

namespace caf::raft::admin {

/// In any usual spelling.
bool asks_for_dry_run(const query_string& query);

/// For a route that has no dry run: refuses a change that asks for one.
void refuse_if_dry_run(plan& x, const query_string& query);

/// The same for all requests of a route.
void refuse_dry_runs(route_row& row);

} // namespace caf::raft::admin
