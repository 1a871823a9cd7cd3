#pragma once

// The routes that tell about the members of a node. None of them needs a leader.

#include "caf/raft/admin/operations.hpp"

#include <semaphore>

namespace caf::raft::admin {

// The plans refer to the second argument.

plan status_route(const routed_request& x, const operations& of);

plan members_route(const routed_request& x, const operations& of);

/// Whether the member should get requests of clients.
plan ready_route(const routed_request& x, const operations& of);

/// Whether the member's I/O thread answers. Does not depend on the disk or on others,
/// since a restart would help neither.
plan live_route(const routed_request& x, const operations& of);

plan explain_route(const routed_request& x, const operations& of);

plan log_route(const routed_request& x, const operations& of);

/// A scrape of many groups holds all their statuses, so only a few run at once.
using scrape_places = std::counting_semaphore<4>;

/// For all groups.
plan metrics_route(const routed_request& x, const operations& of,
                   scrape_places& places);

/// @pre `operations::groups` is set.
plan groups_route(const routed_request& x, const operations& of);

} // namespace caf::raft::admin
