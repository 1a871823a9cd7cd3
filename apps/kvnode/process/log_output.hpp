#pragma once

// Everything that a running kvnode prints. Any thread may call these functions.

#include "kvnode/process/log_text.hpp"
#include "kvnode/process/recent_lines.hpp"

#include <caf/raft/http/audit.hpp>
#include <caf/raft/log.hpp>

#include <mutex>
#include <string>
#include <string_view>
#include <vector>

namespace kvnode {

/// Sets how all lines are written. Call it before other threads start.
void set_log_style(const log_text& style);

/// Writes a line of the program itself, whatever the log level.
void tell(int fd, raft::log_level level, std::string_view text);

/// Writes an error to stderr.
/// @returns `EXIT_FAILURE`.
int complain(std::string_view text);

/// Gives a reader a moment to take the last lines before the process exits.
void flush_output();

/// Writes the log to stderr. Until the member runs, lines that are not urgent
/// are held back, so that the reason for a failed start is easy to find.
class log_output {
public:
  /// @param level The least serious level to write.
  explicit log_output(raft::log_level level) : level_(level) {
    // nop
  }

  /// @param urgent Lines of this level, or a more serious one, are never held back.
  void say(const raft::log_line& x,
           raft::log_level urgent = raft::log_level::error);

  /// Writes an action whatever the level, and a refusal as a warning.
  void audit(const audit_line& x);

  /// Has the lines of the level `info`, too, even if they are not written.
  const recent_lines& recent() const {
    return recent_;
  }

  /// The member runs.
  void begin();

private:
  void write(const raft::log_line& x, bool is_wanted, const audit_line* audit,
             raft::log_level urgent);

  raft::log_level level_;
  recent_lines recent_;
  std::mutex mutex_;
  bool running_ = false;
  std::vector<std::string> early_;
};

} // namespace kvnode
