#pragma once

// Routes for transactions and leases, and the way to all requests that need
// version 2 of the store.

#include "kvnode/requests/key_routes.hpp"
#include "kvnode/requests/routes.hpp"
#include "kvnode/store/kv_requests.hpp"

#include <string_view>

namespace kvnode {

/// Makes the plan of a request. Refuses it if it is invalid, if it touches keys
/// that the token is not for, or if a member might not understand it.
/// @param show Makes the answer unless the store refuses the request.
plan store_plan(const store_access& access, const store_request& request,
                result_view show);

/// The same for a request that may be a query, which then is as recent as the
/// parameter `consistency` says.
plan store_plan(const routed_request& x, const store_request& request,
                result_view show);

/// Makes the answer for a request that the store refuses.
http_answer store_refusal(store_error why);

/// Handles GET /leases/ID and /kv?lease=ID.
plan show_lease(const routed_request& x, std::string_view id);

/// Handles GET /leases and /kv?leases.
plan all_leases(const routed_request& x);

} // namespace kvnode
