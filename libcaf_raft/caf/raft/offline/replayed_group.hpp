#pragma once

// The steps that the kinds of recovery share. They throw `std::runtime_error`.

#include "caf/raft/backup/format.hpp"
#include "caf/raft/offline/found_cluster.hpp"
#include "caf/raft/offline/survivors.hpp"

namespace caf::raft::offline {

/// Gives an empty state machine the snapshot and all entries that a member has of a group.
first_state replay(stopped_member& from, const stored_group& group,
                   std::unique_ptr<state_machine> machine,
                   const std::set<entry_id>& skipped);

/// Leaves out the entry at which a member has halted, if any, and the later ones.
/// @returns A sentence to add to the evidence.
std::string end_before(stored_group& group, entry_id failed);

/// Checks that a state machine can read the data of a group in a directory.
void check_stored_types(const std::string& directory, group_id group,
                        const state_machine& machine);

/// Returns the first bytes of a snapshot of this state, whose last entry is `last`.
bytes ledger_of(const first_state& x, index_t last);

std::unique_ptr<state_view> view_of_state(const first_state& x);

/// Returns a state as a backup has it.
std::vector<in_backup::part>
parts_of(const first_state& x, in_backup::saved_group group, entry_id last);

/// Says what is kept of a group and what may be lost, in one line.
std::string evidence_of(const group_findings& x, server_id best);

/// @returns A refusal that names the members that still answer; empty if none does.
std::string still_running(const findings& found,
                          const std::set<server_id>& lost);

} // namespace caf::raft::offline
