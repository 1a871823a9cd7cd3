#pragma once

#include "caf/raft/catalog_overview.hpp"
#include "caf/raft/log.hpp"
#include "caf/raft/status.hpp"
#include "caf/raft/types.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace caf::raft {

/// One reason why a member, its group or a request waits.
struct finding {
  /// For programs, for example "no_majority"; docs/operate/explain.md lists all codes.
  /// Points to a literal.
  std::string_view code;
  /// `error`: clients of this member are not served, and that does not end by
  /// itself. `warning`: they are served, but something needs attention. `info`:
  /// it passes by itself.
  log_level level = log_level::info;
  /// The facts, for people: one or more sentences.
  std::string text;
  /// The remedy, for people; empty if nothing has to be done.
  std::string advice{};
  /// The members that it is about; empty if it is about this one or the group.
  std::vector<server_id> members{};
};

/// Explains why there is no leader and who refused its vote, and why requests,
/// members and snapshots wait. Knows only what the member itself knows: the
/// leader knows most.
/// @param from The answer to a `get_status` with `connections`. Without them,
///             unreachable members are missing from the result.
/// @returns The findings, causes before effects; empty if nothing waits.
std::vector<finding> explain(const status& from);

/// Explains which nodes and groups of a catalog need attention, and why groups move.
std::vector<finding> explain_catalog(const in_catalog::overview& from);

} // namespace caf::raft
