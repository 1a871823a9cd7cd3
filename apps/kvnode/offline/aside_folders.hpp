#pragma once

// The folders `damaged-N` and `before-recovery-N` of a data directory. They may have the only
// copy of the newest writes, since a member fetches these again only from a majority.

#include <caf/raft/recovery.hpp>

#include <filesystem>
#include <set>
#include <string>
#include <vector>

namespace kvnode {

namespace raft = caf::raft;

/// Returns the data directory that has this folder `damaged-N`; any other
/// directory is its own.
std::filesystem::path home_of(const std::string& directory);

/// Returns the folders of these directories that are not among them.
/// @throws std::system_error rather than leaving out a folder.
std::vector<std::string>
unused_folders(const std::vector<std::string>& directories);

/// Examines the named directories for a recovery, and their folders that go further.
/// @throws std::runtime_error if only the operator can tell which data is meant.
raft::result_of<raft::offline::examination>
examine_with_folders(const std::vector<std::string>& named,
                     const std::set<raft::server_id>& lost);

} // namespace kvnode
