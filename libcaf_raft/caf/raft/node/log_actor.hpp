#pragma once

#include "caf/raft/interfaces/actors.hpp"
#include "caf/raft/log.hpp"
#include "caf/raft/storage/log_store.hpp"

#include <memory>

namespace caf::raft {

/// Spawns the only writer of the log: one per data directory, for all groups.
/// It commits all writes that were queued during the last commit as one
/// transaction, and tells the role of each group which of its writes are
/// durable. It decides nothing.
///
/// With the journal, a commit is durable when it returns. With LMDB alone, it
/// becomes durable with the next one or by a sync. A sync runs when nothing else
/// is queued, and after each commit that contains a term or a vote
/// (docs/storage.md).
log_actor spawn_log_actor(actor_system& sys, placement where,
                          std::shared_ptr<storage::log_store> store, logger say,
                          fatal_handler fatal);

} // namespace caf::raft
