#pragma once

// Lists of entries as people write them, such as `settings::skip_entries`.

#include "caf/raft/types.hpp"

#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace caf::raft {

/// Parses "17@3,25@4".
/// @returns Nothing if the text is no such list. An empty one is.
std::optional<std::set<entry_id>> parse_entry_ids(std::string_view text);

/// Returns "17@3,25@4".
std::string to_string(const std::set<entry_id>& xs);

} // namespace caf::raft
