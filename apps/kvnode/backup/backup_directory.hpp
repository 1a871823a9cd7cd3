#pragma once

#include "kvnode/backup/backup_schedule.hpp"

#include <caf/raft/types.hpp>

#include <optional>
#include <string>
#include <system_error>
#include <vector>

namespace kvnode {

/// The backups of one member of one cluster in a directory. It knows them by their
/// names, and leaves all other files alone: members may share the directory, and a
/// restored cluster keeps the backups of the former one.
class backup_directory {
public:
  backup_directory(std::string path, raft::cluster_id cluster,
                   raft::server_id member);

  /// Names count whole milliseconds, and sort by time.
  std::string path_at(raft::wall_time time) const;

  /// Returns nothing if there is no backup with a readable head.
  std::optional<saved_backup> newest(raft::wall_time now) const;

  /// Creates the directory, and removes the unfinished files of an earlier process.
  /// @throws std::runtime_error
  void prepare() const;

  /// Removes all but the `keep` newest backups.
  /// @param last The time of the backup that was just made.
  /// @returns One of the errors in listing or removing files, if any.
  std::error_code remove_old(raft::wall_time last, size_t keep) const;

  /// Whether there are more than `keep` backups, and the newest one is intact.
  bool has_intact_surplus(raft::wall_time now, size_t keep) const;

private:
  std::string name_at(raft::wall_time time) const;
  std::optional<raft::wall_time> time_in(const std::string& name) const;
  std::vector<std::string> names(std::error_code& error) const;
  std::vector<raft::wall_time> newest_first(raft::wall_time now,
                                            std::error_code& error) const;

  std::string path_;
  /// The part of a name after the time.
  std::string suffix_;
};

} // namespace kvnode
