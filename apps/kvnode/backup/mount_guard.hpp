#pragma once

#include <filesystem>
#include <functional>

namespace kvnode {

/// Returns whether a file system is mounted at this directory; false if that cannot be read.
bool is_mount_point(const std::filesystem::path& x);

/// Keeps files from going to the disk below a mount point after an unmount.
class mount_guard {
public:
  using mount_test = std::function<bool(const std::filesystem::path&)>;

  explicit mount_guard(mount_test test = is_mount_point);

  /// Call this before each use of a directory, which need not exist.
  /// @throws std::runtime_error while the file system of an earlier call is not mounted.
  void check(const std::filesystem::path& directory);

private:
  mount_test is_mounted_;
  /// Empty if the directory was on the root file system.
  std::filesystem::path known_;
};

} // namespace kvnode
