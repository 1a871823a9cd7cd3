#pragma once

// Comparisons of the members' states, as clients see them (docs/operate/comparing.md).

#include "kvnode/api/http/json_fields.hpp"
#include "kvnode/store/comparison_table.hpp"

#include <caf/raft/admin/reporter.hpp>

#include <vector>

namespace kvnode {

/// Returns null if there was no comparison.
json comparison_view(const comparison_verdict& from,
                     const raft::status& member);

std::vector<raft::finding> comparison_findings(const comparison_news& from);

std::vector<raft::metric> comparison_metrics(const comparison_news& from,
                                             const raft::status& member);

} // namespace kvnode
