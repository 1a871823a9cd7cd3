#pragma once

#include "caf/raft/state_machine.hpp"
#include "caf/raft/testing/invariants.hpp"

#include <memory>

namespace caf::raft::testing {

/// Returns the state machine of a catalog, which reports to `rules` if a group is placed or
/// begins to move against the promises in docs/library/placement.md.
std::unique_ptr<state_machine> make_checked_table(invariants& rules);

} // namespace caf::raft::testing
