#pragma once

#include "caf/raft/catalog/catalog_copy.hpp"

namespace caf::raft::in_catalog {

/// Waits until so many nodes have ended their members of a removed or replaced group that the
/// others can serve nothing. A node that is cut off does not hear of the end, so the wait is
/// limited to three election timeouts.
/// @param addresses Where `dial` finds the nodes. A node without an address is not awaited.
/// @returns A warning, or an empty text if the group has ended.
task<std::string> await_end_of_group(scheduled_actor* self, remote_dialer dial,
                                     record former,
                                     std::map<server_id, std::string> addresses,
                                     timespan election_timeout);

/// The same at a node, which also logs the warning.
task<std::string> await_end_of_group(scheduled_actor* self, const host& node,
                                     record former);

/// For a caller that lacks the record of a group. Takes all of its nodes for voters.
record record_of(const group_info& x);

/// Awaits the end of each group that a restore or a recovery has replaced.
/// @param only The name of the only group to wait for; empty for all.
/// @returns A line for each group whose nodes take too long.
task<std::string> await_replaced_groups(scheduled_actor* self,
                                        catalog_copy& catalog,
                                        std::string only);

} // namespace caf::raft::in_catalog
