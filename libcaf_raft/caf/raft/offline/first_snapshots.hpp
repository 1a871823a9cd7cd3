#pragma once

#include "caf/raft/data/log_write.hpp"
#include "caf/raft/offline/found_cluster.hpp"
#include "caf/raft/storage/snapshot_store.hpp"

#include <vector>

namespace caf::raft {

/// Stores the states with which the groups of a new cluster begin, each as a snapshot.
/// @returns The writes that let their logs begin after these snapshots.
/// @throws std::runtime_error
std::vector<log_write>
write_first_snapshots(storage::snapshot_store& to, entry_id first,
                      const configuration_ptr& members,
                      const std::vector<offline::first_state>& groups);

} // namespace caf::raft
