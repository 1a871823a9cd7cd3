#pragma once

#include "caf/raft/error.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace caf::raft {

/// Files that are read again when they change, without a restart.
class watched_files {
public:
  /// @param names Empty ones stand for no file.
  explicit watched_files(std::vector<std::string> names)
    : names_(std::move(names)) {
    // nop
  }

  /// Calls `use` if a file has changed since the last successful call, or since
  /// this object was made.
  /// @returns Whether the files were used. If `use` fails, the second call in a
  ///          row that finds the same files returns the reason, once: at the
  ///          first one, somebody may still be replacing them.
  result_of<bool> refresh(const std::function<result_of<done>()>& use);

  /// Whether `refresh` has reported that it cannot use the present files.
  bool are_refused() const {
    return refusals_ >= 2;
  }

private:
  std::string version() const;

  std::vector<std::string> names_;
  /// The versions of the files in use, and of those that could not be used.
  std::string used_ = version();
  std::string refused_;
  /// How often `refused_` was tried.
  uint64_t refusals_ = 0;
};

/// Reads a whole file. A pipe gives its content only once, so later calls for it
/// return what the first one has read.
/// @returns `invalid_argument` with the reason if it cannot be read.
result_of<std::string> read_bytes(const std::string& name);

/// Returns the name of a pipe that `read_bytes` has read; empty if there is none.
std::string drained_pipe();

/// As `read_bytes` for a text file, in whatever form an editor saved it (`plain_text`).
/// @returns `invalid_argument` with the reason if it cannot be read or is empty.
result_of<std::string> read_file(const std::string& name);

} // namespace caf::raft
