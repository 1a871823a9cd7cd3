#pragma once

// Loads a store from a backup, an archive or a snapshot of etcd. All functions throw
// `std::runtime_error` with a line for the operator if they cannot.

#include "kvnode/api/etcd/etcd_snapshot.hpp"
#include "kvnode/archive/archive_files.hpp"
#include "kvnode/offline/moment.hpp"
#include "kvnode/offline/replayed_store.hpp"

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

namespace kvnode {

/// The part of an archive that belongs to one cluster.
struct archived_cluster {
  raft::cluster_id id;
  std::filesystem::path path;
  archive::listing files;
};

/// Returns the clusters in an `--archive-dir`, or the one whose directory this is. The oldest
/// come first, and those without a base last. There are none in any other file or directory.
std::vector<archived_cluster> find_archives(const std::filesystem::path& path);

/// Loads one of the bases of a cluster.
/// @returns The reason if it is damaged.
raft::result_of<replayed_store> load_base(const archived_cluster& from,
                                          const archive::file& base,
                                          const std::string& scratch = {});

/// Returns a line for the operator if damage or a crash may hide the end of the log.
std::string describe_unread_end(const archived_cluster& of);

/// Returns whether a member has removed old files since they were listed.
bool has_expired(const archived_cluster& x);

struct saved_state {
  replayed_store store;
  /// The highest index that the source knows of, also after the chosen moment.
  raft::index_t known_index;
  /// Lines for the operator: which state this is.
  std::vector<std::string> findings;
  /// The cluster that had this state.
  raft::cluster_id source{};
  /// Set if that was one of etcd.
  std::optional<etcd::snapshot_summary> of_etcd{};
};

/// Loads a backup or a snapshot, or replays an archive.
/// @param until The last revision or time to include; the end of the archive if empty.
///              It is refused unless the archive has every entry up to there.
/// @param needs_hash As in `etcd::read_snapshot`.
/// @param scratch As in `replayed_store`.
saved_state load_saved_state(const std::filesystem::path& path,
                             const std::optional<moment>& until,
                             bool needs_hash = true,
                             const std::string& scratch = {});

} // namespace kvnode
