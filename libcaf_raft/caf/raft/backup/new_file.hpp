#pragma once

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <string_view>

namespace caf::raft::in_backup {

/// Makes the name of a file or directory durable.
/// @throws std::system_error
void flush_name(const std::string& path);

struct file_settings {
  mode_t mode = 0600;
  /// Whether a symbolic link at the path is replaced instead of refused.
  bool replaces_link = false;
};

/// A file that gets its name only when it is whole and durable. All
/// functions throw `std::runtime_error` with a sentence that names the file.
///
/// If the file system has no unnamed files, a crash leaves a file behind whose name
/// is the path, `partial_mark`, and six characters.
class new_file {
public:
  static constexpr std::string_view partial_mark = ".partial-";

  /// Refuses a path that names anything but a regular file.
  explicit new_file(std::string path, file_settings cfg = {});

  /// Discards the bytes unless they were committed.
  ~new_file();

  new_file(const new_file&) = delete;
  new_file& operator=(const new_file&) = delete;

  void write(std::string_view bytes);

  /// Replaces the file that has the path, if any.
  void commit();

  /// Lets the file get another name in the same directory.
  /// @returns Its new path.
  const std::string& add_suffix(std::string_view suffix) {
    return path_ += suffix;
  }

  const std::string& path() const {
    return path_;
  }

  uint64_t size() const {
    return size_;
  }

private:
  /// Throws with the text for `errno` unless `is_ok`.
  void check(bool is_ok) const;

  std::string path_;
  /// Empty while the file has no name.
  std::string partial_;
  int fd_ = -1;
  uint64_t size_ = 0;
  uint64_t flushed_ = 0;
};

} // namespace caf::raft::in_backup
