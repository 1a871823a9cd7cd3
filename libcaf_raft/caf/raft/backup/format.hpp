#pragma once

// The backup of an application's groups (docs/internals/formats.md). Needs no CAF.

#include "caf/raft/data/snapshot_part.hpp"
#include "caf/raft/error.hpp"

#include <fstream>
#include <map>
#include <string>
#include <vector>

namespace caf::raft::in_backup {

/// A group in a backup.
struct saved_group {
  /// Its name in the catalog; empty for other groups.
  std::string name{};
  group_id id{};
  uint64_t voters = 0;
  snapshot_summary state{};
  /// Why the backup lacks its state; empty if it has it.
  std::string problem{};

  bool operator==(const saved_group&) const = default;
};

/// One chunk of a group's state. A part with the number zero replaces all earlier ones of
/// its group. The last part has no group, and the number of the others.
struct part {
  saved_group group{};
  uint64_t number = 0;
  bytes chunk{};
};

/// Returns the parts of a state that is in memory.
/// @param group Without the size and the checksum.
std::vector<part> parts_of(saved_group group, bytes_view content);

/// Returns the record of a part, with its size and its checksum.
std::string encode(const part& x);

result_of<part> decode(std::string_view record);

/// Returns the bytes of a backup, piece by piece.
class writer {
public:
  /// Returns the first line, unless it was returned before. `add` calls it, too.
  std::string begin();

  std::string add(const part& x);

  std::string finish();

private:
  bool has_begun_ = false;
  uint64_t count_ = 0;
};

/// Checks the bytes of a backup, in pieces of any size.
class checker {
public:
  struct found_group : saved_group {
    /// The position of its first record. The others follow it.
    uint64_t offset = 0;
  };

  result_of<done> add(std::string_view piece);

  /// Returns all groups, in the order of their ids, if the backup is whole.
  result_of<std::vector<found_group>> finish() const;

private:
  result_of<done> add(const part& x);

  /// The bytes from `offset_` on.
  std::string rest_;
  uint64_t offset_ = 0;
  uint64_t count_ = 0;
  bool has_ended_ = false;
  std::map<group_id, found_group> groups_;
  /// The group whose part `next_` has to follow, if any.
  group_id unfinished_;
  uint64_t next_ = 0;
};

using contents = std::vector<checker::found_group>;

class new_file;

/// Gives a backup its name. One that lacks a group gets the suffix `.incomplete`, and is a
/// failure: the file that it would replace may have the last copy of that group. For the
/// same reason, a backup without groups replaces no file.
/// @throws std::runtime_error as `new_file` does.
result_of<done> commit_backup(new_file& file, const contents& groups);

/// A backup in a file that is whole.
class backup_reader {
public:
  /// Reads and checks all of it.
  static result_of<backup_reader> open(const std::string& path);

  const contents& groups() const {
    return groups_;
  }

  /// Returns the record at an offset, which it moves to the next one.
  result_of<std::string> read(uint64_t& offset);

private:
  std::ifstream file_;
  contents groups_;
};

} // namespace caf::raft::in_backup
