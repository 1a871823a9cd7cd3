#pragma once

#include "caf/raft/interfaces/actors.hpp"

#include <unordered_map>

namespace caf::raft {

/// The remote clients that share a link to another process. Gathers their requests, and
/// gives each client its answers.
class link_clients {
public:
  /// @param seed Must differ from that of an earlier process whose answers may still come.
  explicit link_clients(scheduled_actor* link, uint64_t seed = 0)
    : self_(link),
      seed_(seed) {
    // nop
  }

  /// The link gets `forward_waiting` when it should call `take`.
  void add(routed_requests& msg);

  std::vector<remote_request> take() {
    return std::exchange(waiting_, {});
  }

  void deliver(std::vector<remote_answer> all);

private:
  scheduled_actor* self_;
  uint64_t seed_;
  std::vector<remote_request> waiting_;
  std::unordered_map<uint64_t, weak_actor_ptr> clients_;
  /// Their number when those that had ended were last removed.
  size_t clients_alive_ = 0;
};

} // namespace caf::raft
