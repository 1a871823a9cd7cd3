#pragma once

// The routes below /catalog (docs/library/admin.md).

#include "caf/raft/admin.hpp"
#include "caf/raft/running_groups.hpp"

namespace caf::raft::admin {

using groups_ptr = std::shared_ptr<const running_groups>;

/// Returns the routes that wait for the catalog, as those of an application may.
std::vector<application_route> catalog_changes(const groups_ptr& of);

/// Returns the routes for the overview and for backups.
route_rows catalog_reads(const groups_ptr& of);

} // namespace caf::raft::admin
