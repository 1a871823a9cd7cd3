#pragma once

#include "caf/raft/catalog/catalog_copy.hpp"

namespace caf::raft::in_catalog {

/// Tells the catalog when the disk of this node takes no writes, and when it does again.
/// This node's member of the catalog has that disk, too. So the report goes through the
/// other nodes, and does not wait for the copy.
class disk_reporter {
public:
  explicit disk_reporter(catalog_copy& catalog)
    : self(catalog.self),
      catalog_(catalog) {
    // nop
  }

  ~disk_reporter();

  disk_reporter(const disk_reporter&) = delete;
  disk_reporter& operator=(const disk_reporter&) = delete;

  /// Runs as long as the catalog.
  task<> run();

  scheduled_actor* self;

private:
  /// @returns Whether the catalog has taken it.
  task<bool> send(report_disk x, configuration_ptr nodes);

  catalog_copy& catalog_;
  /// Set while a report is on its way.
  remote_client_actor client_;
};

} // namespace caf::raft::in_catalog
