#pragma once

#include <caf/raft/client.hpp>
#include <caf/raft/error.hpp>
#include <caf/raft/log.hpp>

#include <functional>
#include <optional>
#include <string>

namespace kvnode {

/// The first damage on a disk; an empty text if it is intact. `outcome_unknown` if the
/// search could not see everything.
using search_result = caf::raft::result_of<std::string>;

struct scrubber_settings {
  /// The time before each search; zero for no searches.
  caf::raft::timespan pause{};
  /// False: it only reports damage.
  bool repairs = true;
  /// Begins a search of the disk unless one is under way, and does not wait for it.
  /// Returns the result of each search once.
  std::function<std::optional<search_result>()> search{};
  /// Is told after each search whether the alert must fire.
  std::function<void(bool)> tell{};
  caf::raft::logger log{};
  /// Is called once, with the damage, when this member has to be rebuilt.
  std::function<void(const std::string&)> rebuild{};
};

/// Starts the actor that has the disk of a running member searched for damage. It mends
/// damage with a new snapshot, or else with a rebuild when the others can do without
/// this member (docs/operate/damage.md). It ends with the group.
///
/// Its timer is `job_alarm`, whose type id must be registered.
void start_scrubber(const caf::raft::group_actor& group,
                    scrubber_settings settings);

} // namespace kvnode
