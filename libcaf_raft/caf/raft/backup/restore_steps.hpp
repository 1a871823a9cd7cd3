#pragma once

#include "caf/raft/backup/format.hpp"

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
  /// The groups that the backup lacks, or that are not of a catalog.
  std::vector<saved_group> left_out;
};

/// Gives a node one record. Returns false if the group exists and stays.
using record_sender = std::function<result_of<bool>(std::string record)>;

/// Sends the records of each wanted group in turn. Ends at the first failure.
result_of<restore_report> send_groups(const std::string& path,
                                      const std::string& only,
                                      const record_sender& send);

} // namespace caf::raft::in_backup
