#pragma once

#include "caf/raft/catalog/catalog_copy.hpp"
#include "caf/raft/cluster/patience.hpp"

namespace caf::raft::in_catalog {

/// Registers this node, reports its broken links, and keeps its overview current. While the
/// node leads the catalog, it also records which nodes are up, and carries out the plan
/// (cluster/placement.hpp).
class placement_job {
public:
  explicit placement_job(catalog_copy& catalog);

  /// Starts the job, unless it runs. Needs version 2 of the table.
  task<> run();

  void set_client_address(std::string x) {
    profile_.client_address = std::move(x);
  }

  scheduled_actor* self;

private:
  task<> watch_links(status own);
  task<> lead(status own);
  /// @returns Whether the catalog has changed since the last call.
  bool refresh_plan();

  catalog_copy& catalog_;
  node_profile profile_;
  bool is_running_ = false;
  bool reports_links_ = false;
  std::shared_ptr<const overview> plan_;
  index_t planned_at_;
  /// Lets the time until a node is lost run on when the catalog gets another leader.
  std::map<server_id, time_point> down_since_;
  fault_watch faults_;
  link_watch links_{catalog_.node.cfg};
};

} // namespace caf::raft::in_catalog
