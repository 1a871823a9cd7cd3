#pragma once

// When an archive needs a base, and which of its files can go.

#include "kvnode/archive/archive_files.hpp"
#include "kvnode/archive/archive_limits.hpp"

#include <vector>

namespace kvnode::archive {

/// Returns whether a base and the log after it lead to the newest entry.
bool has_current_base(const listing& xs);

/// Returns whether there is no current base, or the log since the newest one has a
/// quarter of the allowed age or size. A base that is larger than that waits for as
/// much log.
/// @param last The newest entry of the archive.
bool is_base_due(const listing& xs, const limits& kept, raft::index_t last,
                 raft::wall_time now);

/// Returns the files that are beyond the limits, in the order in which to remove them.
std::vector<file> expired_files(const listing& xs, const limits& kept,
                                raft::wall_time now);

/// Returns whether the oldest base of a listing has made way for a newer one. The files that are
/// missing for a reader of that listing are then no sign of damage.
bool has_expired(const listing& before, const listing& now);

} // namespace kvnode::archive
