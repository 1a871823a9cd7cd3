#pragma once

// The files that an archive has for one cluster (docs/internals/formats.md has the
// format). All functions throw `std::runtime_error` with a line for the operator if
// a file cannot be read or written.

#include <caf/raft/entry.hpp>
#include <caf/raft/time.hpp>
#include <caf/raft/types.hpp>

#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace kvnode::archive {

namespace raft = caf::raft;

/// Its name is `KIND-INDEX-TIME`.
struct file {
  raft::index_t index;
  /// When a base was complete, or another file begun.
  raft::wall_time time;
  std::filesystem::path path;
  uint64_t size = 0;
};

/// The end of a segment, from its first block that is unfinished or damaged.
struct unread_end {
  std::filesystem::path path;
  /// The first entry of that block.
  raft::index_t first;
  uint64_t bytes = 0;
};

/// Each list is ordered by index, then by time.
struct listing {
  /// Backups of the state after entry `index`.
  std::vector<file> bases;
  /// Entries from `index` on. A segment may repeat the end of the one before it.
  std::vector<file> segments;
  /// Empty files: entries up to `index` are missing, and the log goes on after it.
  std::vector<file> gaps;
  /// The newest entry that `without_covered_segments` has found behind damage.
  raft::index_t after_damage{};
  /// The ends that it has found in any segment, also in those that it has left out.
  std::vector<unread_end> unread_ends{};

  uint64_t bytes() const;
};

/// Ignores files with other names.
/// @throws std::system_error rather than leaving out a file, which may be the newest.
listing list(const std::filesystem::path& directory);

/// @param kind `base`, `log` or `gap`.
std::string name_of(std::string_view kind, raft::index_t index,
                    raft::wall_time time);

/// An open file or directory.
class open_file {
public:
  /// @param flags As for `open`. A new file is private.
  open_file(std::filesystem::path path, int flags);
  ~open_file();

  open_file(const open_file&) = delete;
  open_file& operator=(const open_file&) = delete;

  /// @returns False if the file ends first.
  bool read(std::span<std::byte> to);

  void seek(uint64_t offset);

  void write(raft::bytes_view from);

  void flush();

  /// Makes later reads ask the disk. After a failed flush, the cache has bytes that the disk lacks.
  void drop_cache() const;

  /// @returns False if another object has the lock.
  bool try_lock();

  /// Returns whether its path still leads to this file, and not to a copy.
  bool is_in_place() const;

  const std::filesystem::path& path() const {
    return path_;
  }

private:
  [[noreturn]] void fail(const char* verb) const;

  std::filesystem::path path_;
  int fd_;
};

/// Returns the next part of a segment.
/// @pre There is at least one entry.
raft::bytes encode_block(raft::cluster_id cluster, const raft::entries& xs,
                         raft::wall_time now);

struct timed_entry {
  raft::entry entry;
  raft::wall_time time;
  /// Otherwise `time` is when it was archived, which may be much later.
  bool has_leaders_time = false;
};

/// Gives the entries from `first` on while `each` returns true, up to the first one
/// that is missing or damaged. It never skips an entry.
/// @returns The entry after the last one that `each` has accepted.
raft::index_t read_log(const listing& from, raft::cluster_id cluster,
                       raft::index_t first,
                       const std::function<bool(const timed_entry&)>& each);

/// Returns the last entry that the archive has, or knows to be missing.
raft::index_t last_index(const listing& of, raft::cluster_id cluster);

/// Returns an end that may have had entries beyond `last_index`: that of the last segment, or
/// one of `unread_ends` that is longer than all entries which have replaced it.
std::optional<unread_end> unreplaced_end(const listing& of,
                                         raft::cluster_id cluster);

/// Returns whether a block in the end of the last segment, or `after_damage`, is beyond `last_index` and
/// the newest base. Then the end is damaged, and not just unfinished.
bool has_entries_after_damage(const listing& of, raft::cluster_id cluster);

/// Leaves out each segment that ends before an earlier one does, as after two archives were
/// copied into one. It would hide the rest of that one. Reads all segments.
/// @throws std::runtime_error rather than guessing where a segment ends.
listing without_covered_segments(listing xs, raft::cluster_id cluster);

} // namespace kvnode::archive
