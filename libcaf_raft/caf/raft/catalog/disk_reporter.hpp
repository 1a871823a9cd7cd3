#pragma once

#include "caf/raft/catalog/catalog_copy.hpp"

namespace caf::raft::in_catalog {

/// Tells the catalog when the disk of this node takes no writes, and when it does again.
/// This node's member of the catalog has that disk, too. So the report goes through the
/// other nodes, and does not wait for the copy.
///
/// Meanwhile it also fetches the table from them. Otherwise the node would never hear that
/// a group was removed or has moved away, which is what frees its disk.
class disk_reporter {
public:
  /// @param on_table Gets each fetched table that is newer than the copy.
  disk_reporter(catalog_copy& catalog, std::function<void(table&)> on_table)
    : self(catalog.self),
      catalog_(catalog),
      on_table_(std::move(on_table)) {
    // nop
  }

  ~disk_reporter();

  disk_reporter(const disk_reporter&) = delete;
  disk_reporter& operator=(const disk_reporter&) = delete;

  /// Runs as long as the catalog.
  task<> run();

  scheduled_actor* self;

private:
  task<> fetch_table(configuration_ptr nodes);

  /// Sends a request to the catalog's group.
  /// @param avoids_own Leaves out the member at this node.
  template <class Answer, class Request>
  task<result_of<Answer>>
  ask(Request x, configuration_ptr nodes, bool avoids_own);

  catalog_copy& catalog_;
  std::function<void(table&)> on_table_;
  /// Set while a request is on its way.
  remote_client_actor client_;
};

} // namespace caf::raft::in_catalog
