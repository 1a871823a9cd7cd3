#pragma once

#include "kvnode/http/http_acceptor.hpp"
#include "kvnode/http/http_actors.hpp"
#include "kvnode/http/http_settings.hpp"
#include "kvnode/http/http_worker.hpp"

#include <caf/raft/net/countdown.hpp>

#include <caf/actor_system.hpp>

#include <chrono>
#include <memory>
#include <thread>
#include <vector>

namespace kvnode {

/// Serves HTTP for the member of a group.
///
/// The first worker runs on the node's I/O thread, where the group is. If there
/// are to be several threads, each of them has a worker, and the first one only
/// serves a few connections.
class http_server {
public:
  /// Starts to accept connections.
  /// @param group     The member.
  /// @param listeners Listening sockets; the server takes ownership.
  http_server(caf::actor_system& sys, group_front group,
              const http_settings& cfg, const std::vector<int>& listeners);

  /// Drops all connections. Returns when no thread uses this object.
  ~http_server();

  http_server(const http_server&) = delete;
  http_server& operator=(const http_server&) = delete;

  /// Sends clients to other members, but goes on serving them: health checks
  /// fail, and a connection ends with its next answer from the group.
  void announce_shutdown() {
    env_.statistics.is_stopping = true;
  }

  /// Answers the requests that have arrived, accepts no others, and ends the
  /// connections. If called again: at once. Does not wait.
  void finish();

  /// After `finish`: waits until all accepted requests were sent to the group.
  bool await_taken(std::chrono::milliseconds limit) const {
    return env_.taken.wait_for(limit);
  }

  /// After `finish`: waits until all connections have ended.
  bool await_end(std::chrono::milliseconds limit) const {
    return env_.ended.wait_for(limit);
  }

  http_counters counters() const {
    return env_.statistics.totals();
  }

private:
  void start(http_worker& worker);

  http_environment env_;
  http_workers workers_;
  /// The I/O thread does not use the workers any more.
  std::shared_ptr<raft::countdown> released_;
  std::vector<http_replies_actor> replies_;
  std::vector<std::thread> threads_;
  std::unique_ptr<http_acceptor> acceptor_;
};

} // namespace kvnode
