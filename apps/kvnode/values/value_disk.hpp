#pragma once

// The files of values, as far as a simulation replaces them.

#include "kvnode/values/value_ref.hpp"

#include <caf/raft/bytes.hpp>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace kvnode {

namespace raft = caf::raft;

/// An open file, for any thread. Functions that change it throw `std::system_error`.
class value_file {
public:
  enum class source : uint8_t {
    /// The page cache; the read fails if it would have to wait.
    cache,
    any,
    /// The disk itself, where the file system allows that.
    disk,
  };

  explicit value_file(uint64_t its_number) : number(its_number) {
    // nop
  }

  virtual ~value_file() = default;

  /// For people.
  virtual std::string name() const = 0;

  virtual uint64_t size() const = 0;

  /// @returns False unless it has filled all of `to`.
  /// @throws std::system_error if the file belongs to a stopped member, and the error does not
  ///         mean that it is damaged.
  virtual bool read(uint64_t offset, std::span<std::byte> to,
                    source from) const = 0;

  /// Begins to read a range into the page cache.
  virtual void prefetch(uint64_t offset, size_t size) const = 0;

  virtual void write(uint64_t offset, raft::bytes_view from) = 0;

  /// After one failure it always fails: the kernel may have dropped what it could not write.
  virtual void flush() = 0;

  /// Whether somebody has removed, replaced or shortened the file, so that the next start would
  /// miss it. A shortened file stays lost when a write makes it longer. A damaged file of an
  /// earlier process may be replaced by a copy of the same size that lacks the damage.
  virtual bool is_lost() const = 0;

  /// The value at this offset has failed its checksum.
  virtual void note_damage(uint64_t, const value_ref&) const {
    // nop
  }

  const uint64_t number;
};

using value_file_ptr = std::shared_ptr<value_file>;

/// A folder of numbered files, for any thread. All functions throw `std::system_error`.
class value_disk {
public:
  virtual ~value_disk() = default;

  /// False if new files vanish when they are closed.
  virtual bool is_lasting() const = 0;

  virtual std::vector<uint64_t> list() = 0;

  virtual value_file_ptr open(uint64_t number) = 0;

  virtual value_file_ptr create(uint64_t number) = 0;

  /// Does nothing if there is no such file. If somebody has replaced it, their file is renamed.
  virtual void remove(uint64_t number) = 0;

  /// Makes the names of the new files durable.
  virtual void flush_names() = 0;

  /// Returns none if the free space is unknown. Does not throw.
  virtual std::optional<uint64_t> free_bytes() const {
    return std::nullopt;
  }

  /// Returns how many files somebody was seen to have shortened. Does not throw.
  virtual uint64_t cut_files() const {
    return 0;
  }
};

/// Returns the files of a member. It does not touch the directory before the first call.
std::unique_ptr<value_disk> member_disk(std::string data_dir);

/// Returns a disk for a store outside of a member. New files have no name.
/// @param scratch  A directory on the file system for them. If it is missing, the nearest one
///                 above it counts; if it is empty, `temporary_folder`.
/// @param data_dir A stopped member whose files can be opened for reading; may be empty.
std::unique_ptr<value_disk> scratch_disk(std::string scratch = {},
                                         std::string data_dir = {});

/// Returns the place for large temporary files: `TMPDIR`, or else /var/tmp.
std::string temporary_folder();

/// Returns the folder with the values of a member.
std::string values_folder_in(const std::string& data_dir);

} // namespace kvnode
