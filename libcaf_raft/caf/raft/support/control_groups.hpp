#pragma once

#include <functional>
#include <string>
#include <vector>

// The limits that Linux sets for this process, in both versions of its control groups.

namespace caf::raft {

/// Returns the content of a file in /proc or /sys; empty if there is none.
std::string read_system_file(const std::string& path);

using system_file_reader = std::function<std::string(const std::string&)>;

/// Returns the directories of this process's group and of its ancestors.
/// @param controller Such as "memory".
std::vector<std::string> own_control_groups(const std::string& controller,
                                            const system_file_reader& read);

/// Returns whether this process is paused when it has used its share of CPU time.
bool has_cpu_quota(const system_file_reader& read = &read_system_file);

} // namespace caf::raft
