#pragma once

#include <caf/raft/time.hpp>
#include <caf/raft/types.hpp>

#include <optional>
#include <string>
#include <string_view>
#include <variant>

namespace kvnode {

/// The value of `--until`: a revision or a time.
using moment = std::variant<caf::raft::index_t, caf::raft::wall_time>;

/// Parses a revision above zero, or a time of RFC 3339 such as
/// `2030-01-31T14:05:00.25+01:00`. A time needs its zone, since the machine of a restore
/// may be in another one than its operator.
std::optional<moment> parse_moment(std::string_view text);

/// Returns a time in UTC, to the microsecond, as `parse_moment` takes it.
std::string exact_time(caf::raft::wall_time x);

/// The same, rounded up, so that `--until` with this time includes what happened at `x`.
std::string time_including(caf::raft::wall_time x);

} // namespace kvnode
