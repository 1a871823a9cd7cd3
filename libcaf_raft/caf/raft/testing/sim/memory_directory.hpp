#pragma once

#include <cstdint>
#include <filesystem>
#include <system_error>
#include <unistd.h>

namespace caf::raft::testing {

/// Returns where tests keep files that need no real disk, since they simulate
/// what a disk does: in memory, if it has space for a few of them. A flush to a
/// disk takes milliseconds.
inline std::filesystem::path memory_directory() {
  constexpr uintmax_t enough = 256 << 20;
  std::filesystem::path memory{"/dev/shm"};
  std::error_code code;
  auto space = std::filesystem::space(memory, code);
  auto is_usable = !code && space.available >= enough
                   && access(memory.c_str(), W_OK) == 0;
  return is_usable ? memory : std::filesystem::temp_directory_path();
}

} // namespace caf::raft::testing
