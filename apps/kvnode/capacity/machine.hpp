#pragma once

// Measures the memory and the disk that this process may use.

#include <cstdint>
#include <functional>
#include <string>

namespace kvnode {

/// In bytes.
struct machine_memory {
  /// The least of RAM, the limits of control groups and `RLIMIT_DATA`.
  uint64_t usable = UINT64_MAX;
  /// `RLIMIT_AS`.
  uint64_t address_space = UINT64_MAX;
};

/// In bytes. All are zero if the file system does not tell.
struct disk_usage {
  /// Of the file system, without the part that is kept for root.
  uint64_t size = 0;
  uint64_t free = 0;
  /// The blocks of this member's files.
  uint64_t log = 0;
  uint64_t snapshots = 0;
  uint64_t values = 0;
};

/// Returns the content of a file; nothing if it cannot be read.
using text_source = std::function<std::string(const std::string& path)>;

/// Returns the smallest limit of memory among this process's control groups, of
/// version 1 or 2, and their ancestors; `UINT64_MAX` if there is none.
uint64_t memory_of_control_groups(const text_source& read);

/// @param most `--max-memory`; zero if it is not set.
machine_memory measure_memory(uint64_t most = 0);

/// Returns the memory of this process that the kernel cannot drop, in bytes.
uint64_t measure_used_memory();

/// The same with the pages of files that it has mapped.
uint64_t measure_resident_memory();

/// Gives freed memory back to the kernel, except for about so many bytes. tcmalloc would keep
/// it, and often take new pages nevertheless. Does nothing with another allocator.
void release_freed_memory(uint64_t kept);

/// May block.
/// @param data_dir If it does not exist yet, its nearest parent counts.
/// @param journal_bytes Does not count as free while the journal is still missing.
disk_usage measure_disk(const std::string& data_dir, uint64_t journal_bytes);

} // namespace kvnode
