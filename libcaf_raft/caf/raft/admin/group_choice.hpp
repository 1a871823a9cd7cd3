#pragma once

// The parameter `group` of the routes that are about one group.

#include "caf/raft/http/routes.hpp"
#include "caf/raft/running_groups.hpp"

#include <optional>

namespace caf::raft::admin {

/// Returns the group with this id or name, or the first one if the request names none.
std::optional<running_group> chosen_group(const routed_request& x,
                                          const running_groups& all);

/// Whether the request names no group although there are several.
bool is_ambiguous(const routed_request& x, const running_groups& all);

/// Answers a request for which there is no `chosen_group`.
http_answer no_such_group(const routed_request& x);

/// Lets the call of a plan go to the chosen group. Among several, a change must name it:
/// the first one differs from node to node.
plan for_chosen_group(plan todo, const routed_request& x,
                      const running_groups& all);

} // namespace caf::raft::admin
