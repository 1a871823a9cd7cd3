#pragma once

#include "caf/raft/entry_ids.hpp"
#include "caf/raft/machine_version.hpp"
#include "caf/raft/types.hpp"

#include <set>
#include <string>

namespace caf::raft {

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

/// Returns the types, after the line "runs OLDEST NEWEST SKIPPED" unless these
/// three have their defaults.
std::string to_string(const announcement& x);

announcement parse_announcement(const std::string& text);

} // namespace caf::raft
