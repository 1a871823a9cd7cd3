#pragma once

// Comparisons of the members' states, as clients see them (docs/operate/comparing.md).

#include "kvnode/requests/json_fields.hpp"
#include "kvnode/requests/key_routes.hpp"
#include "kvnode/store/comparison_table.hpp"

#include <caf/raft/explain.hpp>
#include <caf/raft/metrics.hpp>

#include <vector>

namespace kvnode {

/// For a member that has diverged: replaces a plan that needs its store with a refusal.
void refuse_if_for_store(plan& x);

/// Returns null if there was no comparison.
json comparison_view(const comparison_verdict& from,
                     const raft::status& member);

std::vector<raft::finding> comparison_findings(const comparison_news& from);

std::vector<raft::metric> comparison_metrics(const comparison_news& from,
                                             const raft::status& member);

} // namespace kvnode
