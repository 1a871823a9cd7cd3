#pragma once

// The format of backups (docs/internals/formats.md). kvnode and kvctl share this
// code, which needs neither CAF nor the library.

#include <cstdint>
#include <functional>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>

namespace backup_file {

/// The description in the head of a backup.
struct summary {
  uint64_t cluster = 0;
  /// The member that has taken it.
  uint64_t member = 0;
  /// The state is that after this entry. Later entries may be applied to it.
  uint64_t index = 0;
  uint64_t revision = 0;
  /// When it was taken, by that member's clock: microseconds since 1970.
  int64_t time = 0;
  uint64_t keys = 0;

  bool operator==(const summary&) const = default;
};

/// Returns a `summary::time` in the form `2026-01-31T23:59:00Z`.
std::string time_text(int64_t time);

/// The file is not a backup, is incomplete, or has a newer format. The text says which.
struct unreadable : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// Takes the next bytes.
using sink = std::function<void(std::string_view)>;

/// Makes a file from pieces of its content, which is a snapshot of the store. Its
/// memory is bounded.
class writer {
public:
  writer(const summary& about, sink to);
  ~writer();

  void write(std::string_view content);

  void finish();

private:
  struct impl;
  std::unique_ptr<impl> impl_;
};

/// Takes a file in pieces of any size, and gives its content. Its memory is bounded.
/// The content is not to be trusted before `finish` has returned.
class reader {
public:
  /// @param content May be null.
  explicit reader(sink content);
  ~reader();

  /// @throws unreadable
  void write(std::string_view file);

  /// @throws unreadable
  summary finish();

private:
  struct impl;
  std::unique_ptr<impl> impl_;
};

/// Reads a whole file; `-` is the standard input.
/// @param content May be null.
/// @throws unreadable
summary read(const std::string& path, const sink& content);

/// Reads only the beginning of a file, so the result is not verified.
/// @throws unreadable
summary read_summary(const std::string& path);

} // namespace backup_file
