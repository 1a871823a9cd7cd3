#pragma once

#include "caf/raft/machine_version.hpp"
#include "caf/raft/types.hpp"

#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace caf::raft {

/// Parses "17@3,25@4".
/// @returns Nothing if the text is no such list. An empty one is.
std::optional<std::set<entry_id>> parse_entry_ids(std::string_view text);

/// The content of `machine_types`: all that a member tells the others of its state
/// machine. The defaults hold for one that sends none.
struct announcement {
  /// Only the range is sent.
  in_machine::versions versions{};
  /// `settings::skip_entries`
  std::set<entry_id> skipped{};
  /// `state_machine::describe_types`
  std::string types{};
};

/// Returns "17@3,25@4".
std::string to_string(const std::set<entry_id>& xs);

/// Returns the types, after the line "runs OLDEST NEWEST SKIPPED" unless these
/// three have their defaults.
std::string to_string(const announcement& x);

announcement parse_announcement(const std::string& text);

} // namespace caf::raft
