#pragma once

// The folders `damaged-N` and `before-recovery-N` of a data directory. They may have the only
// copy of the newest writes, since a member fetches these again only from a majority.

#include <caf/raft/recovery.hpp>

#include <filesystem>
#include <string>
#include <vector>

namespace kvnode {

namespace raft = caf::raft;

/// Returns the data directory that has this folder `damaged-N`; any other
/// directory is its own.
std::filesystem::path home_of(const std::string& directory);

/// Returns the folders of these directories that are not among them.
std::vector<std::string>
unused_folders(const std::vector<std::string>& directories);

/// Adds the folders `damaged-N` of the same cluster that go further than the usable data of
/// their directory.
/// @throws std::runtime_error if only the operator can tell which cluster is meant.
std::vector<std::string>
with_repair_folders(const std::vector<std::string>& named);

/// Throws if a directory without usable data has a folder that goes further than the data
/// which a recovery would keep.
/// @param found Null if it has found no data.
void refuse_to_pass_over(const std::vector<std::string>& named,
                         const raft::offline::examination* found);

} // namespace kvnode
