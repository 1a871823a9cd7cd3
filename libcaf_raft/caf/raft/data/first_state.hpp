#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/state_machine.hpp"
#include "caf/raft/time.hpp"
#include "caf/raft/types.hpp"

#include <memory>
#include <set>

namespace caf::raft::offline {

/// The state with which a group begins.
struct first_state {
  group_id group{1};
  /// Has the state, and must have snapshots.
  std::shared_ptr<state_machine> machine;
  /// The version that the machine runs.
  uint64_t version = 1;
  /// The entries of `settings::skip_entries`.
  std::set<entry_id> skipped{};
  /// The library's own state, and the latest time in the log; from a recovery.
  bytes ledger{};
  wall_time time{};
};

} // namespace caf::raft::offline
