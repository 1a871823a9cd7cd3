#pragma once

// The routes that operators need of every application (docs/library/admin.md).

#include "caf/raft/admin/reporter.hpp"
#include "caf/raft/http/routes.hpp"

#include <memory>
#include <string>
#include <vector>

namespace caf::raft {

class running_groups;

} // namespace caf::raft

namespace caf::raft::admin {

/// What the routes need to know of the application.
struct operations {
  /// Begins the names of the server's own metrics.
  std::string metric_prefix = "raft_admin";
  std::vector<reporter> reporters{};
  /// Returns the viewer of a group. Without one, the log shows only the size of a command.
  std::function<command_viewer(group_id)> viewer_of = [](group_id) {
    return command_viewer{};
  };
  /// Null: the server has only its main group.
  std::shared_ptr<const running_groups> groups{};
  /// Adds metrics that are made of the server's counters; may be null.
  std::function<void(const http_statistics&, std::vector<metric>& to)>
    server_metrics{};
};

/// Returns the routes for the status, the health, the log, metrics and explanations; for
/// changes of the members and the leader, and for snapshots; and the list of groups.
route_rows operation_routes(const std::shared_ptr<const operations>& of);

} // namespace caf::raft::admin
