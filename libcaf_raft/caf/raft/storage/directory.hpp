#pragma once

#include "caf/raft/storage/file.hpp"

#include <string>

namespace caf::raft::storage {

/// A locked data directory. While this object exists, no other store can open
/// the directory, in this process or another. The lock ends with the process,
/// even after `kill -9`.
class directory {
public:
  /// Locks the directory. Creates it, and those above it, if they are missing.
  /// Throws a `storage_error` whose text calls the directory "it".
  static directory open(const std::string& path);

  directory(directory&&) = default;

  directory& operator=(directory&&) = delete;

  ~directory();

  /// The absolute path.
  const std::string& path() const {
    return path_;
  }

  /// Makes the name of this directory durable, and the names of the directories
  /// above it on the same file system: an earlier process may have created them
  /// and died before it flushed them.
  void make_durable() const;

private:
  directory() = default;

  std::string path_;
  file lock_;
};

} // namespace caf::raft::storage
