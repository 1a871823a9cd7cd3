#pragma once

#include <optional>
#include <string>

namespace bench {

/// Flushes all files, and returns how many bytes were written to the disk that has
/// this directory; `nullopt` if the system does not tell.
std::optional<double> bytes_on_disk(const std::string& directory);

} // namespace bench
