#pragma once

// Decides which files of values are copied to a new one. Pure functions.

#include <cstddef>
#include <cstdint>
#include <span>

namespace kvnode {

/// In bytes.
struct file_usage {
  uint64_t size = 0;
  uint64_t live = 0;
  /// It has to be replaced, however full it is.
  bool must_go = false;
  /// The memory for the list of its released values.
  uint64_t list_of_dead = 0;
};

/// Neighbors from `first` up to `end`, without it.
struct file_run {
  size_t first = 0;
  size_t end = 0;

  bool operator==(const file_run&) const = default;
};

/// Returns the size at which a file is full. It grows with the store, which so needs only a few
/// hundred files.
uint64_t full_file_size(uint64_t live_bytes, uint64_t least);

/// Returns whether a file has to be replaced, however little garbage the other files have.
/// @param is_tight Whether the disk is close to its reserve.
/// @param shrinks  Whether an operator has asked for the space of this file's garbage.
bool must_replace(const file_usage& x, bool is_tight, bool shrinks);

/// Returns whether the file that still grows has to end early, so that it can be cleaned.
/// The sizes are those that `full_file_size` takes.
bool must_end_tail(const file_usage& x, uint64_t live_bytes, uint64_t least,
                   bool is_tight);

/// Returns the files whose living values are to be copied next; none if all may stay. Garbage is
/// left alone while it takes less than half as much space as the living values.
/// @param files In the order of their values, without the one that still grows.
/// @param first_to_copy Earlier files are chosen only if they have no living value.
file_run next_to_clean(std::span<const file_usage> files, uint64_t full_size,
                       size_t first_to_copy = 0);

} // namespace kvnode
