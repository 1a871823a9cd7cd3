#pragma once

#include "caf/raft/error.hpp"
#include "caf/raft/storage/file.hpp"
#include "caf/raft/types.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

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

/// The names of the files that hold the data of a member. The log is the last one: a
/// member that has lost other parts does not take part. Throws.
std::vector<std::string> data_files(const std::string& directory);

/// Moves files to another directory, in this order. Durable when this returns. Throws.
void move_files(const std::vector<std::string>& names, const std::string& from,
                const std::string& to);

// The next four functions move the files of a damaged data directory into a folder
// `damaged-N` inside of it (docs/operate/damage.md). They throw.

/// See `offline::distrust`.
void write_distrust(const std::string& directory, const std::string& reason);

/// Returns the reason of `write_distrust`, if that was called.
std::optional<std::string> read_distrust(const std::string& directory);

/// Decides that the files are to be set aside. Durable when this returns.
void begin_setting_aside(const std::string& directory);

/// Carries out that decision if it was made, perhaps by a process that crashed.
/// The directory must be locked.
/// @returns The highest N of a folder `damaged-N`; zero if there is none.
uint64_t finish_setting_aside(const std::string& directory);

/// Compares the types of a group's state machine with the description that is
/// kept beside its data. Durably replaces that by one that covers both, unless
/// the disk is full.
/// @param directory The data directory; this process must have locked it.
/// @param types     See `state_machine::describe_types`. If empty, the stored
///                  description is removed: it could become wrong.
/// @param has_data  Whether the group has ever stored anything.
/// @param like      A group that is likely to have the same description. If it
///                  does, a new group only gets a link to that file, which costs
///                  no block and no flush. A link that a power failure takes is
///                  made again at the next start.
/// @returns `invalid_argument` if the machine would misread the data. Nothing
///          was changed then.
result_of<done> keep_types(const std::string& directory, group_id group,
                           const std::string& types, bool has_data,
                           group_id like = {});

} // namespace caf::raft::storage
