#pragma once

// Unknown parameters and headers are ignored, but not those with which a client guards a
// change: `dry_run`, If-Match and If-None-Match.

#include "caf/raft/http/routes.hpp"

namespace caf::raft::admin {

/// In any usual spelling.
bool asks_for_dry_run(const query_string& query);

/// For a route that has no dry run: refuses a change that asks for one.
void refuse_if_dry_run(plan& x, const query_string& query);

/// For a route that has no conditions: refuses a change that comes with one.
void refuse_if_conditional(plan& x, const http_request& request);

/// For a route that has neither.
void refuse_if_guarded(plan& x, const http_request& request,
                       const query_string& query);

/// The same for all requests of a route.
void refuse_guards(route_row& row);

} // namespace caf::raft::admin
