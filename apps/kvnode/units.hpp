#pragma once

// Times and sizes as people write them.

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace kvnode {

/// Parses `500ms`, `1.5s`, `10m`, `1h30m` or `7d`.
/// @param bare_unit The unit of a whole number that has none.
/// @returns `nullopt` also for a part of a millisecond, and for more than 2^53 of them.
std::optional<std::chrono::milliseconds>
parse_time(std::string_view text,
           std::chrono::milliseconds bare_unit = std::chrono::milliseconds{1});

/// Parses `4096`, `64MiB`, `1.5G` or `2GB`, in any case. `K`, `Ki` and `KiB` are 1024 bytes,
/// `kB` is 1000, and so on up to `P`. Parts of a byte are dropped.
/// @returns `nullopt` also for more than 2^53 bytes.
std::optional<uint64_t> parse_size(std::string_view text);

/// Returns a time in the largest unit that divides it: `90s`.
std::string time_with_unit(std::chrono::milliseconds x);

/// The same for a size: `64MiB`.
std::string size_with_unit(uint64_t bytes);

} // namespace kvnode
