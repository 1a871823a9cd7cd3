#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/detail/owned_descriptor.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>

namespace caf::raft::storage {

/// An open file. The destructor closes it; all other functions throw
/// `storage_error`.
class file {
public:
  /// @param flags As for open(2). O_CLOEXEC is always added.
  static file open(const std::string& path, int flags);

  /// As `open`, but bypasses the page cache if the file system supports that.
  /// Writes must be aligned to 4 KiB then; reads need not be.
  static file open_direct(const std::string& path, int flags);

  int descriptor() const {
    return owned_.fd();
  }

  const std::string& path() const {
    return path_;
  }

  uint64_t size() const;

  /// How many of its bytes have blocks on the disk.
  uint64_t allocated() const;

  /// Whether the file was removed, moved or replaced since it was opened.
  bool has_lost_its_name() const;

  /// Whether the file has a name, in any directory.
  bool has_a_name() const;

  /// Fills `to` from the file.
  /// @returns How many bytes were read: fewer than wanted only at the end of
  ///          the file.
  size_t read_at(uint64_t offset, std::span<std::byte> to) const;

  /// Writes all of `from`.
  void write_at(uint64_t offset, std::span<const std::byte> from);

  /// Writes zeros, so that the range has real blocks.
  /// @returns How many bytes were written: fewer than `count` if the disk is
  ///          full.
  size_t write_zeros(uint64_t offset, size_t count);

  /// Reserves blocks for the range without writing them, where the file system
  /// can do that; otherwise writes zeros. The file becomes long enough.
  /// @returns How many bytes were reserved: fewer than `count` if the disk is
  ///          full.
  size_t reserve(uint64_t offset, size_t count);

  /// Extends the file to at least `size` bytes. The new range is a hole.
  void extend_to(uint64_t size);

  /// Truncates the file to `size` bytes.
  void shrink_to(uint64_t size);

  /// Returns the offset of the first hole at or after `offset`. The end of the
  /// file counts as one.
  uint64_t first_hole(uint64_t offset) const;

  /// Makes everything written to this file durable, through whichever
  /// descriptor and by whichever process. An earlier failure to write data back
  /// is reported once.
  void flush();

  /// Drops the file from the page cache, so that reads go to the disk. Data
  /// that is not written back yet stays.
  void drop_cache();

private:
  size_t read_plainly(uint64_t offset, std::span<std::byte> to) const;

  detail::owned_descriptor owned_;
  bool is_direct_ = false;
  std::string path_;
};

/// Whether it is certain that nothing has this name. Does not throw.
bool is_missing(const std::string& path);

/// Makes the names in a directory durable.
void sync_directory(const std::string& path);

/// Gives a file or directory that was made under another name its final one.
void give_name(const std::string& aside, const std::string& path);

/// Returns the content of a small file; empty if there is no such file.
std::string read_whole(const std::string& path);

/// Creates or replaces a small file. It is complete and flushed before it gets its name.
void write_whole(const std::string& path, bytes_view content);

// Copy-on-write file systems never overwrite a block: they write its new
// content to another one. On a full disk there is no other one, so reserved
// space is of no use. btrfs can be told to overwrite the blocks of a file.

/// On btrfs, makes a file overwritten in place, or all files that are later
/// created in a directory. Does nothing on other file systems.
/// @param target Must be empty.
void overwrite_in_place(const file& target);

/// Creates or replaces a file of zeros in real blocks, which are overwritten in
/// place. It is complete and flushed before it gets its name. Throws
/// `storage_error`: `no_space` if there is no space for it.
/// @param fill Replaces zeros before that; may be empty.
void create_in_place(const std::string& path, size_t size,
                     const std::function<void(file&)>& fill = {});

/// Creates LMDB's lock file if it is missing, and replaces one whose blocks
/// btrfs would copy. LMDB writes to this file through a mapping, so a missing
/// block would end the process with a SIGBUS. Throws `storage_error`:
/// `no_space` if there is no space for the file.
/// @param directory That of the LMDB environment, which this process must not
///                  have open.
void prepare_lock_file(const std::string& directory);

} // namespace caf::raft::storage
