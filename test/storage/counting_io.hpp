#pragma once

#include "storage/io.hpp"

#include <algorithm>
#include <cerrno>
#include <string>
#include <utility>
#include <vector>

namespace caf::raft::test {

/// Counts writes and flushes. Can fail a write to the journal, and fill the
/// disk.
class counting_io : public fast_io {
public:
  size_t journal_writes = 0;
  size_t log_writes = 0;
  size_t flushes = 0;
  /// If not zero: fails the next write to the journal with this error, after a
  /// part of it was written.
  int fail_with = 0;
  bool is_full = false;

  ssize_t write(int fd, std::span<const std::byte> data,
                off_t offset) override {
    if (is_data_file(fd)) {
      ++log_writes;
      auto end = offset + static_cast<off_t>(data.size());
      if (is_full && end > written_) {
        errno = ENOSPC;
        return -1;
      }
      written_ = std::max(written_, end);
    }
    if (!is_journal(fd))
      return io_hooks::write(fd, data, offset);
    ++journal_writes;
    if (fail_with == 0)
      return io_hooks::write(fd, data, offset);
    io_hooks::write(fd, data.first(data.size() / 8192 * 4096), offset);
    errno = std::exchange(fail_with, 0);
    return -1;
  }

  int flush(int fd) override {
    flushes += is_data_file(fd) ? 1 : 0;
    return 0;
  }

  void forget() {
    journal_writes = log_writes = flushes = 0;
  }

private:
  off_t written_ = 0;
};

/// Records in which order files and directories were flushed.
struct flush_recorder : io_hooks {
  int flush(int fd) override {
    paths.push_back(path_of(fd));
    return 0;
  }

  /// The position of the first flush of a path, counted from one; zero if there
  /// was none.
  size_t first(const std::string& path) const {
    auto i = std::find(paths.begin(), paths.end(), path);
    return i == paths.end() ? 0 : static_cast<size_t>(i - paths.begin() + 1);
  }

  std::vector<std::string> paths;
};

} // namespace caf::raft::test
