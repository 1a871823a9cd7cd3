#pragma once

#include <optional>
#include <string_view>

// Numbers and times as etcd reads them. They are doubles, since they may be beyond any limit
// of kvnode; those within the limits are exact.

namespace kvnode::etcd {

/// Parses a whole number as Go or YAML write it: `-1`, `1_000`, `0x10`, `0o17`, `1.5e+09`.
std::optional<double> parse_go_number(std::string_view text);

/// Parses a time as Go writes it, such as `0`, `-1s`, `1h0m0s` or `0.5us`.
/// @returns Milliseconds.
std::optional<double> parse_go_time(std::string_view text);

} // namespace kvnode::etcd
