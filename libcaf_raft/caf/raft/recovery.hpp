#pragma once

// Makes a new cluster of the directories that are left after the majority is lost
// (docs/operate/recovery.md). All functions block; they are for `main`.

#include "caf/raft/node.hpp"
#include "caf/raft/offline/found_cluster.hpp"
#include "caf/raft/offline/survivors.hpp"

#include <map>

namespace caf::raft::offline {

/// The directories, which stay locked, and what they tell.
struct examination {
  std::vector<std::string> directories;
  survivor_list survivors;
  findings found;
};

/// Reads and compares the directories. Also refuses recovery while anything accepts
/// connections at the address of a member: it may lead, complete a majority, or know
/// more. It refuses, too, if the best survivor may not know all members (`is_newcomer`).
/// @param lost The members that are exempt from these two checks.
result_of<examination> examine(const std::vector<std::string>& directories,
                               const std::set<server_id>& lost = {});

/// The same for a state machine with files of its own.
/// @param inspect Gets each directory first, and adds to `stored_group::damage` what would keep
///                its member from starting.
result_of<examination>
examine_with(const std::vector<std::string>& directories,
             const std::set<server_id>& lost,
             const std::function<void(stopped_member&)>& inspect);

/// How the application runs a group.
struct group_program {
  /// Makes an empty state machine that has snapshots.
  node::machine_factory make;
  settings cfg{};
};

using group_programs = std::map<group_id, group_program>;

/// Applies the log of each group, and writes the new cluster into the first
/// directory, whose former data is set aside. Sessions and timers are kept.
/// @returns `rejected` with the refusal in the findings, if there is one.
result_of<founded_cluster> recover(examination from,
                                   const group_programs& groups);

/// Gets each group of a cluster that is tried out, once it serves.
using group_check
  = std::function<result_of<done>(group_id, const group_actor&)>;

/// As `recover`, but changes no survivor: writes a cluster of one member into the
/// empty directory `scratch`, and calls `try_out`.
result_of<done>
dry_run(actor_system& sys, examination& from, const group_programs& groups,
        const std::string& scratch, const group_check& check = {});

/// The address of a cluster's only member, 1, for `try_out`.
inline constexpr const char* trial_address = "127.0.0.1:0";

/// Runs such a cluster until each group has loaded its state, elected the member,
/// committed an entry and passed the check.
result_of<done> try_out(actor_system& sys, const std::string& data_dir,
                        const group_programs& groups, const group_check& check);

/// Sends a request to a group that is tried out, and waits for the outcome.
outcome await_outcome(const group_actor& group, request_kind kind,
                      bytes payload = {});

} // namespace caf::raft::offline
