#pragma once

#include <string>
#include <vector>

namespace kvnode {

/// `kvnode recover` (docs/operate/recovery.md).
/// @returns The exit status.
int run_recover(const std::vector<std::string>& args);

} // namespace kvnode
