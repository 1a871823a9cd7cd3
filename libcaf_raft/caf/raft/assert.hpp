#pragma once

#include <string>

namespace caf::raft::detail {

/// Writes a line to stderr before the process or an actor ends. Gives up if nobody
/// reads stderr.
void write_last_words(const std::string& text);

/// Writes the violated condition and its place to stderr and aborts the
/// process.
[[noreturn]] void assertion_failed(const char* condition, const char* file,
                                   int line);

} // namespace caf::raft::detail

/// Stops the process if an invariant is broken: a wrong promise is worse than
/// no answer. Active in every build.
#define CAF_RAFT_ASSERT(condition)                                             \
  do {                                                                         \
    if (!(condition)) [[unlikely]]                                             \
      ::caf::raft::detail::assertion_failed(#condition, __FILE__, __LINE__);   \
  } while (false)
