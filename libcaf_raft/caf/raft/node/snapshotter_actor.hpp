#pragma once

#include "caf/raft/interfaces/actors.hpp"
#include "caf/raft/log.hpp"
#include "caf/raft/storage/snapshot_store.hpp"

#include <memory>

namespace caf::raft {

/// Spawns the actor that writes, receives and reads the snapshots of all groups
/// of a node. One per data directory, on a thread of its own, since all of this
/// waits for the disk. Decides nothing.
///
/// An unreadable snapshot ends the process, as an unreadable log does. A
/// snapshot that cannot be written is dropped: nothing refers to it yet.
snapshotter_actor
spawn_snapshotter(actor_system& sys, placement where,
                  std::shared_ptr<storage::snapshot_store> store, logger say,
                  fatal_handler fatal);

} // namespace caf::raft
