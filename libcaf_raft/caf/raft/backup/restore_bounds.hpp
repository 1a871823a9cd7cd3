#pragma once

#include "caf/raft/types.hpp"

#include <map>
#include <set>
#include <string>

// The first and the last step of a restore. Between them, the named groups get no routes for
// messages: a restored group must not meet one that is still missing, or not replaced yet.
//
// These are commands of the catalog, and stored: add members only at their end.

namespace caf::raft::in_catalog {

/// With so many names, a step fits into a request and into an entry.
inline constexpr size_t max_names_in_step = 1000;

struct begin_restore {
  /// The groups of the backup. Of those that exist, only the `replaced` ones are meant.
  std::set<std::string> names{};
  std::set<std::string> replaced{};
  /// The only group that is restored; empty if all are.
  std::string only{};
  /// The versions of the state machine in all groups that are to replace others, also
  /// those of later steps. A node refuses the step unless it runs them all.
  std::set<uint64_t> versions{};
};

struct end_restore {
  /// Empty: those of all restores.
  std::set<std::string> names{};
  /// Ends the restore only if it has changed no group. Otherwise it has to be repeated.
  bool has_failed = false;
  /// Messages to the groups that do not exist come back, instead of waiting for them.
  bool gives_up_missing = false;
  /// As in `begin_restore`. Other groups that exist belong to other restores.
  std::string only{};
  /// Set by the node: the groups whose messages it has checked. One that has been replaced
  /// since then goes on waiting.
  std::map<std::string, group_id> checked{};
  /// The restore has replaced no group, so it must not end one that is replacing some.
  bool keeps_groups = false;
};

} // namespace caf::raft::in_catalog
