#pragma once

#include "caf/raft/backup/format.hpp"
#include "caf/raft/backup/restore_bounds.hpp"
#include "caf/raft/detail/bindings.hpp"
#include "caf/raft/time.hpp"

#include <functional>

namespace caf::raft::in_backup {

struct restore_options {
  /// The name of the only group to restore. Empty: all groups.
  std::string only{};
  /// Replaces the groups that exist. Otherwise they stay as they are.
  bool replace = false;
};

struct restore_report {
  /// The names of the groups that were restored.
  std::vector<std::string> restored;
  /// Those that exist, and have stayed as they are.
  std::vector<std::string> kept;
  /// The groups that the backup lacks, that are not of a catalog, or that are kept although
  /// they do not work.
  std::vector<saved_group> left_out;
  /// For the operator: a line for each range of messages between groups that the restore has
  /// undone at only one end. Empty if there is none.
  std::string in_doubt{};

  CAF_RAFT_ALL_MEMBERS(restored, kept, left_out, in_doubt)
};

/// Gives a node one record. Returns false if the group exists and stays.
using record_sender = std::function<result_of<bool>(std::string record)>;

/// Sends the records of each wanted group in turn. Ends at the first failure.
result_of<restore_report> send_groups(const std::string& path,
                                      const std::string& only,
                                      const record_sender& send);

/// The node that gets the groups.
struct restore_target {
  std::function<result_of<done>(const in_catalog::begin_restore&)> begin;
  record_sender send;
  /// Returns `restore_report::in_doubt`.
  std::function<result_of<std::string>(const in_catalog::end_restore&)> end;
  /// Returns whether any member of a group has loaded its state, after a limited
  /// wait. Fails with `machine_failed` if no voter can work, and otherwise if none
  /// is known to be loading.
  std::function<result_of<bool>(const std::string& name)> has_loaded{};
  /// Measures the following limits. Needed with `has_loaded`.
  std::function<time_point()> now{};
  /// How long each restored group may take to load.
  timespan wait_for_restored = timespan::max();
  /// How long all kept groups together may take. No trial has shown that they can load.
  timespan wait_for_kept = std::chrono::minutes(10);
};

/// Turns a failure of `restore_target::has_loaded` into `machine_failed` or `outcome_unknown`, with a
/// text that follows "the group is restored, but". Other codes would claim that nothing was done.
failure failed_load(const failure& why);

/// As `send_groups`, with the steps that groups with messages need before and after it. Sends
/// a group only when the one that it has restored before is loaded. Checks the kept groups last.
result_of<restore_report> restore_groups(const std::string& path,
                                         const restore_options& cfg,
                                         const restore_target& to);

} // namespace caf::raft::in_backup

CAF_RAFT_BOUND_MEMBERS(caf::raft::in_backup::restore_report, 3)
