#pragma once

#include <string>
#include <vector>

namespace kvnode {

/// `kvnode log dump DIR` and `kvnode log verify DIR` (docs/operate/damage.md).
/// @returns The exit status: 2 if the directory is damaged.
int run_log_command(const std::vector<std::string>& args);

} // namespace kvnode
