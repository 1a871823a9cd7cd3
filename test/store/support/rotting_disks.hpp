#pragma once

// Incidents in which disks rot beneath members that run.

#include "store/support/comparing_cluster.hpp"

#include <set>

namespace kvnode::testing {

/// Starts members with empty disks, as their repair does, and waits until they vote again.
void replace_disks(store_cluster& cluster,
                   const std::set<raft::server_id>& damaged);

/// Damages all disks at once, some beyond what a snapshot replaces, while a member is away.
/// Members also crash while they catch up. No member may give up its files in vain, or while
/// the others need it, and in the end all disks are intact.
void rot_all_disks(comparing_cluster& in);

/// Damages the last write in the journal of a member that has crashed. The repair at its
/// start must not take that for an interrupted write.
/// @pre The members have real files.
void rot_end_of_journal(store_cluster& cluster);

/// Ends all members, damages the logs of most, and starts them with a repair, which must keep
/// the files. Nothing mends the cluster after that.
/// @pre All members run, and have real files.
void rot_majority(store_cluster& cluster);

} // namespace kvnode::testing
