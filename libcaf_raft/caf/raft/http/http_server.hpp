#pragma once

#include "caf/raft/http/http_actors.hpp"
#include "caf/raft/http/http_counters.hpp"
#include "caf/raft/http/http_settings.hpp"

#include <chrono>
#include <memory>
#include <vector>

namespace caf::raft::admin {

/// Serves HTTP for the groups of a node. `serve` (admin.hpp) sets one up; an
/// application whose clients come by HTTP can do that itself, as kvnode does.
///
/// The first worker runs on the node's I/O thread, where the groups are. If there
/// are to be other threads, each of them has a worker, and the first one only
/// serves a few connections.
class http_server {
public:
  /// Starts to accept connections.
  /// @param listeners Listening sockets; the server takes ownership.
  http_server(actor_system& sys, group_finder groups, const http_settings& cfg,
              const std::vector<int>& listeners);

  /// The same for a single group.
  http_server(actor_system& sys, const group_target& group,
              const http_settings& cfg, const std::vector<int>& listeners);

  /// Drops all connections. Returns when no thread uses this object.
  ~http_server();

  /// Sends clients to other members, but goes on serving them: health checks
  /// fail, and a connection ends with its next answer from the group.
  void announce_shutdown();

  /// Answers the requests that have arrived, accepts no others, and ends the
  /// connections. If called again: at once. Does not wait.
  void finish();

  /// After `finish`: waits until all accepted requests were sent to the group.
  bool await_taken(std::chrono::milliseconds limit) const;

  /// After `finish`: waits until all connections have ended.
  bool await_end(std::chrono::milliseconds limit) const;

  http_counters counters() const;

private:
  struct parts;

  std::unique_ptr<parts> parts_;
};

} // namespace caf::raft::admin
