#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

namespace kvnode {

/// Names of options with their values.
using option_list = std::vector<std::pair<std::string, std::string>>;

/// The newest lines of the log, for `kvctl support`. Any thread may use it.
class recent_lines {
public:
  /// Some 2,500 lines, which are copied in well under a millisecond.
  static constexpr size_t usual_bytes = 512 << 10;

  explicit recent_lines(size_t max_bytes = usual_bytes)
    : max_bytes_(max_bytes) {
    // nop
  }

  /// Drops the oldest lines if there is no room.
  /// @param line A JSON object.
  void add(std::string line);

  /// Returns the body of the answer to `POST /support`.
  std::string report(const option_list& options) const;

private:
  size_t max_bytes_;
  mutable std::mutex mutex_;
  std::deque<std::string> lines_;
  size_t bytes_ = 0;
  uint64_t dropped_ = 0;
};

} // namespace kvnode
