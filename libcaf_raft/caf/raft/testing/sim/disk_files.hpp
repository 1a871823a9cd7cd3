#pragma once

#include "caf/raft/storage/log_store.hpp"

#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string>

namespace caf::raft::testing {

/// The data directory of a simulated member as real files, opened with the log
/// store of production. The files are in memory if the system has /dev/shm with
/// enough free space. `sim_disk` knows what the directory must contain; this
/// class shows what it does contain.
///
/// Power fails only between two calls. Everything is then on the disk, except
/// the newest LMDB meta page if it was not synced. The tests in test/storage
/// cover missing flushes.
class disk_files {
public:
  disk_files();

  ~disk_files();

  disk_files(const disk_files&) = delete;

  disk_files& operator=(const disk_files&) = delete;

  /// Opens the directory as a new process would.
  /// @param journal_bytes The size of the journal; zero: no journal.
  result_of<done> open(const storage::identity& identity, size_t journal_bytes);

  /// The data directory, as a node would be given it.
  std::string path() const {
    return path_ + "/data";
  }

  /// Closes the directory, as the end of the process does.
  void close();

  bool is_open() const {
    return store_ != nullptr;
  }

  storage::log_store& log() {
    return *store_;
  }

  result_of<done> commit(std::span<const log_write> batch);

  /// Undoes the newest commit, as if power had failed before it was durable.
  /// @pre The directory is closed, was opened without a journal, and was not
  ///      synced after that commit.
  void take_back_newest();

  /// Deletes all files.
  void wipe();

private:
  std::string data_path() const;

  std::string path_;
  std::unique_ptr<storage::log_store> store_;
  /// LMDB's two meta pages before the newest commit.
  bytes meta_pages_;
};

/// Compares a recovered log with the expected one. `found` may have fewer
/// recent entries in memory.
/// @returns The first difference; `nullopt` if there is none.
std::optional<std::string> difference(const storage::recovered_log& wanted,
                                      const storage::recovered_log& found,
                                      const entries& all);

} // namespace caf::raft::testing
