#pragma once

#include "caf/raft/http/event_loop.hpp"
#include "caf/raft/http/http_worker.hpp"
#include "caf/raft/support/tcp_socket.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

namespace caf::raft::admin {

using http_workers = std::vector<std::unique_ptr<http_worker>>;

/// Returns the worker with the fewest connections, except for the first one.
/// @pre There are others.
http_worker& least_busy(const http_workers& workers);

/// Accepts connections and divides them among the workers. Runs on the thread
/// of the last one.
class http_acceptor final : public event_loop::watcher {
public:
  /// @param workers   The first one runs on the node's I/O thread.
  /// @param listeners Listening sockets; the acceptor takes ownership.
  http_acceptor(http_workers& workers, const std::vector<int>& listeners);

  // -- for the worker's thread ------------------------------------------------

  void begin();

  /// Accepts the connections that wait in the kernel, and no others.
  void finish();

  // -- event_loop::watcher ----------------------------------------------------

  void on_event(uint32_t events) override;
  void on_alarm() override;

private:
  /// @returns False if the process or the system has too many open files.
  bool accept_from(const tcp_socket& listener, int max);
  void listen(bool on);
  void serve(tcp_socket socket);
  http_worker& choose();

  http_workers& workers_;
  /// Where this object runs.
  http_worker& home_;
  std::vector<tcp_socket> listeners_;
  uint64_t last_number_ = 0;
};

} // namespace caf::raft::admin
