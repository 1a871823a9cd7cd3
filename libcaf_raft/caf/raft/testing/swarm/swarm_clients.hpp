#pragma once

#include "caf/raft/testing/history.hpp"
#include "caf/raft/testing/sim_cluster.hpp"
#include "caf/raft/testing/swarm_plan.hpp"

#include <map>
#include <string>
#include <vector>

namespace caf::raft::testing {

class sim_remote;

/// Clients of a `sample_store` that record their history. Each runs one
/// operation at a time.
class swarm_clients {
public:
  swarm_clients(sim_cluster& sim, group_id group, const workload_plan& plan);

  /// Lets every other client send its requests from this process, which is no
  /// member. Only for group 1.
  void send_from(sim_remote& process) {
    remote_ = &process;
  }

  /// Lets every other linearizable read accept a lease.
  void use_leases() {
    uses_leases_ = true;
  }

  /// Starts all clients.
  void start();

  /// Lets the clients start no more operations.
  void stop() {
    stopped_ = true;
  }

  /// Reads all keys at a member, as one additional client.
  void read_all(server_id at);

  /// The number of operations without an answer.
  size_t busy() const {
    return busy_;
  }

  /// The history so far. Operations in progress have the result `unknown`.
  const history& operations() const {
    return history_;
  }

private:
  struct client {
    uint64_t id = 0;
    /// The member that it asked last.
    server_id at;
    /// The last version of each key that it saw.
    std::map<std::string, uint64_t> versions;
    /// How many more operations it runs without a pause.
    size_t left_in_rush = 0;
  };

  bool choose_member(client& client);
  void begin(size_t client_index);
  operation draw(client& client);
  void submit(operation op, server_id at, size_t client_index);
  void read_locally(const operation& op, server_id at, size_t client_index);
  void read_after_barrier(server_id at, bytes query,
                          sim_cluster::outcome_handler on_outcome,
                          const read_as::mode& mode);
  void finish(size_t client_index, size_t op, const outcome& result);
  void give_up(size_t client_index, size_t op);
  void go_on(size_t client_index);
  timespan pause_in_rush(client& client);
  uint64_t now() const;

  static constexpr size_t no_client = static_cast<size_t>(-1);

  sim_cluster& sim_;
  sim_remote* remote_ = nullptr;
  group_id group_;
  workload_plan plan_;
  std::vector<client> clients_;
  history history_;
  /// Whether the client still waits for the operation.
  std::vector<bool> waits_;
  uint64_t values_ = 0;
  uint64_t readers_ = 0;
  size_t busy_ = 0;
  bool stopped_ = false;
  bool uses_leases_ = false;
};

} // namespace caf::raft::testing
