#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace kvnode {

enum class lost_files : uint8_t {
  none,
  /// The journal or the snapshot. A new snapshot that replaces the log mends both.
  replaceable,
  log,
};

/// Notices when somebody takes files from the directory of a running member. Open files
/// outlive their names, so the member would go on acknowledging writes that no start finds.
class directory_watch {
public:
  /// @pre The member has opened the directory.
  explicit directory_watch(std::string directory);

  /// Reports a lasting loss of replaceable files only at every sixtieth look, since a
  /// snapshot takes time. Creates the folder for that snapshot if it is missing.
  lost_files look();

private:
  std::string directory_;
  std::optional<uint64_t> log_inode_;
  bool had_journal_;
  bool had_snapshot_;
  uint64_t looks_with_loss_ = 0;
};

} // namespace kvnode
