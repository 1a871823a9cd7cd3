#pragma once

#include "caf/raft/error.hpp"
#include "caf/raft/log.hpp"
#include "caf/raft/node_settings.hpp"

namespace caf::raft::offline {

/// Prepares the data directory for a start: with `node_settings::repair`, sets its
/// files aside if they are damaged, or writes the log anew if the other members cannot
/// replace it. Finishes an interrupted repair in any case, and refuses what an
/// interrupted restore has left.
/// @returns How often this directory was repaired so far; `storage_failed` if it
///          has lost data that the other members cannot replace.
result_of<uint64_t> repair_directory(const node_settings& cfg,
                                     const logger& say);

} // namespace caf::raft::offline
