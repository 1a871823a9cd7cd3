#pragma once

#include "caf/raft/error.hpp"
#include "caf/raft/storage/file.hpp"
#include "caf/raft/storage/storage_error.hpp"
#include "caf/raft/types.hpp"

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace caf::raft::storage {

/// A locked data directory. While this object exists, no other store can open
/// the directory, in this process or another. The lock ends with the process,
/// even after `kill -9`.
class directory {
public:
  /// Locks the directory. Creates it, and those above it, if they are missing.
  /// A new one has the mode 700.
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
  file itself_;
};

/// Whether a `directory` exists for this path, in any process. People remove lock files, so
/// this does not depend on the file `LOCK`. Throws.
bool is_open_elsewhere(const std::string& directory);

/// Returns the refusal of a link whose target is missing.
storage_error link_to_nothing(const std::string& path);

/// If this process is root, gives a file or a folder to the owner of the directory, whose member
/// could not use it otherwise. Does not follow a link, since that owner may have made it.
void give_to_owner_of(const std::string& directory, const std::string& path);

/// Moves files to another directory, in this order. Durable when this returns. Throws.
void move_files(const std::vector<std::string>& names, const std::string& from,
                const std::string& to);

/// The folder in which a restore or a recovery writes its files. The log leaves it last.
inline constexpr std::string_view unfinished_cluster = "unfinished-cluster";

/// Whether a restore or a recovery has begun here, and has left no member.
bool has_unfinished_cluster(const std::string& directory);

/// Replaces the data of a locked directory by the complete files in `unfinished_cluster`.
/// After a crash, `settle_unfinished_cluster` leaves either the old data or the new. Throws.
/// @returns The folder that has the old data; empty if there was none.
std::string install_unfinished_cluster(const std::string& directory);

/// Whether `install_unfinished_cluster` has begun to move files, and has not ended.
bool is_half_installed(const std::string& directory);

/// Takes that back, or finishes it if the new log is in place. The directory must be
/// locked. Throws.
/// @returns The folder that has got the old data, if any.
std::string settle_unfinished_cluster(const std::string& directory);

/// Whether a member has stored anything here. It creates its log first, so any other of its
/// files without a log is what damage has left, and no empty directory.
bool has_member_data(const std::string& directory);

/// See `offline::distrust`. Throws.
void write_distrust(const std::string& directory, const std::string& reason);

/// As `write_distrust`, for damage that the next start would find again. Leaves an earlier
/// mark as it is, and makes none without its reason. Throws.
void explain_damage(const std::string& directory, const std::string& reason);

/// Returns the reason of `write_distrust`, if that was called. Throws.
std::optional<std::string> read_distrust(const std::string& directory);

/// Notes that the log lacks entries which the member has acknowledged. Unlike damage, this is
/// never repaired automatically, since the right directory may still exist. Throws.
void mark_outdated(const std::string& directory, const std::string& reason);

/// Returns the reason of `mark_outdated`, if that was called. Throws.
std::optional<std::string> why_outdated(const std::string& directory);

/// Durably notes that the deletion of a group has begun, or has ended. Notes nothing for a
/// group without a description of its types (`keep_types`), or if the disk has no room for
/// a name. Throws.
void mark_drop(const std::string& directory, group_id group, bool has_begun);

/// Returns the groups whose deletion has begun and not ended. Throws.
std::set<group_id> half_dropped_groups(const std::string& directory);

/// Numbered folders within a data directory that hold its former data.
struct aside_folders {
  /// Their names without the number.
  std::string_view prefix;
  /// How many of the newest ones stay.
  uint64_t kept;
};

/// The member has got all data again after each older one (docs/operate/damage.md).
inline constexpr aside_folders before_repair{"damaged-", 2};

/// Only the operator removes these (docs/operate/recovery.md).
inline constexpr aside_folders before_recovery{"before-recovery-", UINT64_MAX};

/// Moves the data of a locked directory into the next of these folders. Durable when
/// this returns. Throws.
/// @returns The path of that folder; empty if there was no data.
std::string set_aside(const std::string& directory, const aside_folders& to);

/// Finishes a `set_aside` that a crash has interrupted, if there is one. The
/// directory must be locked. Throws.
/// @returns The highest number of these folders; zero if there is none.
uint64_t finish_setting_aside(const std::string& directory,
                              const aside_folders& to);

/// Compares the types of a group's state machine with the description that is
/// kept beside its data. Durably replaces that by one that covers both. On a full
/// disk, a group that has no description yet goes without one.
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
