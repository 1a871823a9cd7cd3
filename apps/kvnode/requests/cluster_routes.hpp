#pragma once

// The routes for a member and its group. They know nothing of keys.

#include "kvnode/requests/route_table.hpp"

namespace kvnode {

constexpr auto bad_encoding
  = "a % in the path is not followed by two hexadecimal digits";

/// Plans a membership change, or refuses one that could not be parsed.
plan change_plan(raft::result_of<ask_change> wanted,
                 answer_kind kind = answer_kind::change);

/// Replaces the whole configuration. If the list has a wildcard address or port
/// 0, the status is read first: only members that already have such an address
/// may keep it.
plan change_all(raft::result_of<ask_change> wanted);

} // namespace kvnode
