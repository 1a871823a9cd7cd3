#pragma once

#include "caf/raft/catalog/catalog_copy.hpp"

namespace caf::raft::in_catalog {

/// Waits until so many nodes have ended their members of each replaced group that the others can
/// commit nothing. A node that is cut off does not hear of the replacement.
/// @param only The name of the only group to wait for; empty for all.
/// @returns A line for each group whose nodes take too long.
task<std::string> await_replaced_groups(scheduled_actor* self,
                                        catalog_copy& catalog,
                                        std::string only);

} // namespace caf::raft::in_catalog
