#pragma once

#include "caf/raft/storage/snapshot_files.hpp"
#include "snapshot_samples.hpp"
#include "storage/fixture.hpp"

#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace caf::raft::test {

using snapshots_ptr = std::unique_ptr<storage::snapshot_store>;

/// Opens a snapshot store, which must succeed.
snapshots_ptr open_snapshots(const temp_dir& dir);

/// Writes the file of a snapshot of entry 9 as a release did.
/// @param split Where 35a3175 went on in the table `rest`; `nullopt` for the
///              first release, which had no such table.
void write_as_released(const std::string& path, const bytes& content,
                       std::optional<size_t> split, bool is_complete = true);

/// The names of the files in `snapshots/`, sorted.
std::vector<std::string> names_of_snapshots(const temp_dir& dir);

} // namespace caf::raft::test
