#pragma once

#include "backup_file/backup_file.hpp"
#include "kvnode/archive/archive_files.hpp"

#include <optional>

namespace kvnode::archive {

/// @throws backup_file::unreadable if a base is not the backup that its name promises.
void check_base(const backup_file::summary& content, const file& base,
                raft::cluster_id cluster);

/// Reads back what a restore of the newest state needs: the last base, and the log after it.
/// It takes small steps, so that the writer can go on appending between them.
class chain_check {
public:
  /// @param files Must have a base.
  /// @param end The entry after the last one that the files should have.
  chain_check(listing files, raft::cluster_id cluster, raft::index_t end);

  enum class result { unfinished, intact, base_is_damaged, is_incomplete };

  /// Reads a part of the base, a segment, or several small segments.
  /// @pre All earlier steps were `unfinished`.
  result step();

  const std::filesystem::path& base() const {
    return files_.bases.back().path;
  }

  /// The first entry after the base that was not found yet.
  raft::index_t next() const {
    return next_;
  }

private:
  /// @returns The number of bytes that it has read.
  uint64_t read_base();
  result read_segments(uint64_t bytes);

  listing files_;
  raft::cluster_id cluster_;
  raft::index_t next_;
  raft::index_t end_;
  /// Set until the whole base is read.
  std::optional<open_file> base_;
  uint64_t base_bytes_left_;
  backup_file::reader base_reader_{nullptr};
};

} // namespace kvnode::archive
