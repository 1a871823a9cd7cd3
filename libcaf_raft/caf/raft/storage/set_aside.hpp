#pragma once

#include <cstdint>
#include <optional>
#include <string>

/// Moves the files of a damaged data directory into a folder `damaged-N` inside
/// of it (docs/damage.md). All functions throw.
namespace caf::raft::storage {

/// See `offline::distrust`.
void write_distrust(const std::string& directory, const std::string& reason);

/// Returns the reason of `write_distrust`, if that was called.
std::optional<std::string> read_distrust(const std::string& directory);

/// Decides that the files are to be set aside. Durable when this returns.
void begin_setting_aside(const std::string& directory);

/// Carries out that decision if it was made, perhaps by a process that crashed.
/// The directory must be locked.
/// @returns The highest N of a folder `damaged-N`; zero if there is none.
uint64_t finish_setting_aside(const std::string& directory);

} // namespace caf::raft::storage
