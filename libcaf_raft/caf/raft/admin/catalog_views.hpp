#pragma once

#include "caf/raft/admin/json.hpp"
#include "caf/raft/admin/reporter.hpp"
#include "caf/raft/running_groups.hpp"

namespace caf::raft::admin {

/// @param limit The most moves and problems in each list.
json overview_json(const in_catalog::overview& x, size_t limit);

/// Adds the plan to the explanation of the catalog's own group, and to the metrics.
reporter catalog_reporter(const std::shared_ptr<const running_groups>& of);

} // namespace caf::raft::admin
