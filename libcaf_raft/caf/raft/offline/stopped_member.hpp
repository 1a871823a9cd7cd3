#pragma once

// The data directory of a member that does not run (docs/operate/recovery.md).

#include "caf/raft/bytes.hpp"
#include "caf/raft/configuration.hpp"
#include "caf/raft/data/stored_group.hpp"
#include "caf/raft/entry.hpp"
#include "caf/raft/error.hpp"
#include "caf/raft/time.hpp"
#include "caf/raft/types.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace caf::raft::offline {

/// The cluster that a data directory belongs to, and its place there.
struct stored_membership {
  server_id id;
  /// Unset while the member belongs to no cluster. Its id may still change then.
  cluster_id cluster;
  /// The members with which that cluster began.
  configuration_ptr initial;
  /// The newest members of its first group that can be told without reading the log.
  configuration_ptr newest{};
};

/// Reads only whose a directory is. It takes no lock, and little time.
/// @returns Empty if the directory is empty or that cannot be read.
std::optional<stored_membership> membership_of(const std::string& directory);

/// Verifies the directory of a member that may be running, by reads that bypass
/// the page cache. It takes no lock, and holds up no write (docs/operate/damage.md).
/// @param go_on Called with the number of bytes after each read. It may sleep,
///              and ends the search by returning false.
/// @returns The first damage; empty if there is none. `outcome_unknown` if it has found
///          none, but the member has changed some parts faster than they were read.
result_of<std::string> find_damage(const std::string& directory,
                                   const std::function<bool(size_t)>& go_on);

/// Makes the next start with `node_settings::repair` treat a directory as
/// damaged. Durable when this returns.
result_of<done> distrust(const std::string& directory,
                         const std::string& reason);

} // namespace caf::raft::offline
