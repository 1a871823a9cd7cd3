#pragma once

#include "caf/raft/catalog/catalog_copy.hpp"

namespace caf::raft::in_catalog {

/// Waits until so many nodes have ended their members of a replaced group that the others can
/// commit nothing. A node that is cut off does not hear of the replacement.
/// @param former If it lists no voters, all of its members have to end.
/// @returns A warning with the other nodes if that takes too long, or else an empty text.
task<std::string> await_end_of_group(scheduled_actor* self, const host& node,
                                     record former);

} // namespace caf::raft::in_catalog
