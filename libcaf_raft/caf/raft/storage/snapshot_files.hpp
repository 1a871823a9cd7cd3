#pragma once

#include "caf/raft/storage/records.hpp"
#include "caf/raft/storage/snapshot_store.hpp"

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>

namespace caf::raft::storage {

/// The default limit of the size of a snapshot. Costs only address space.
constexpr size_t usual_snapshot_limit = size_t{64} << 30;

/// The member whose snapshots a store has.
struct snapshot_owner {
  /// As the log has it. Without an id, the snapshots of any cluster are accepted.
  identity stored{};
  /// If that has no cluster, this returns the one that the member has joined since.
  std::function<cluster_id()> joined{};
};

/// Opens the snapshots of a node, each an LMDB file of its own in `snapshots/`
/// of the data directory:
///
///     GROUP-TERM-INDEX.snapshot             complete
///     GROUP-TERM-INDEX-CHECKSUM-BOOT.part   received in part
///     GROUP.new                             being taken
///
/// A file under its final name is complete and durable, and the newest one of
/// each group counts; there is no other record of it.
///
/// A snapshot that is being received is not flushed. It survives the process,
/// but a power failure may damage the LMDB file, and opening it could then end
/// the process. So the name contains the id of the boot in which it was
/// written.
///
/// Creates the directory if it is missing, and removes files that are not
/// needed. `newest` reports damaged snapshots. Fails if the newest snapshot of a
/// group is of another cluster; the older ones stay then.
/// @param data_directory Must stay locked.
/// @param limit          The maximum size of a snapshot in bytes.
result_of<std::unique_ptr<snapshot_store>>
open_snapshot_files(const std::string& data_directory,
                    const configuration_codec& codec,
                    size_t limit = usual_snapshot_limit,
                    snapshot_owner owner = {});

struct listed_snapshot {
  entry_id last;
  std::string path;
};

/// Finds the newest complete snapshot of each group by its name, and changes
/// nothing. Throws if the files cannot be listed.
std::map<group_id, listed_snapshot>
list_snapshots(const std::string& data_directory);

} // namespace caf::raft::storage
