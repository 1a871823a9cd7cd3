#pragma once

#include "caf/raft/storage/examination.hpp"

#include <string>

namespace caf::raft::storage {

/// Replaces the damaged log of a directory by a new one with the same identity, terms and
/// votes, and with all entries after the snapshots. A crash leaves one of the two logs.
/// Durable when this returns. Throws `storage_error`.
/// @param directory Must be locked.
/// @param map_size  As in `store_settings`.
/// @pre `found.has_all_that_counts`
void rewrite_log(const std::string& directory, const examination& found,
                 const configuration_codec& codec, size_t map_size);

} // namespace caf::raft::storage
