#pragma once

#include "caf/raft/actor.hpp"
#include "caf/raft/client.hpp"
#include "caf/raft/testing/sim_cluster.hpp"
#include "caf/raft/testing/sim_system.hpp"

#include <caf/actor.hpp>

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace caf::raft {

struct dial_remote;

} // namespace caf::raft

namespace caf::raft::testing {

/// A process that is no member of a simulated cluster and uses its group, as
/// `remote_group` does. The client, the members and their protocol are real; only the
/// sockets between them are simulated.
///
/// Must outlive the cluster.
class sim_remote {
public:
  using outcome_handler = std::function<void(const outcome&)>;

  explicit sim_remote(uint64_t seed);

  ~sim_remote();

  sim_remote(const sim_remote&) = delete;
  sim_remote& operator=(const sim_remote&) = delete;

  /// Publishes the group at every member: for `cluster_settings::application`.
  application_start publisher();

  /// Starts the client. It knows the first addresses of these members.
  /// @param interval How often its process runs.
  void start(sim_cluster& sim, const std::vector<server_id>& members,
             timespan interval = std::chrono::milliseconds(1));

  /// Stands in for a member, for actors in the system of this handle.
  const group_actor& client() const {
    return client_;
  }

  /// Submits a request to group 1. Calls `f` exactly once.
  void submit(request_kind kind, bytes payload, timespan time_left,
              outcome_handler f, const read_as::mode& mode = {});

  /// Breaks the connections to a member. What is in transit is lost.
  void break_connections(server_id member);

  /// Loses everything that is sent to or from a member from now on. Its
  /// connections seem to be open.
  void silence(server_id member);

  /// Ends `silence` for all members. Their connections turn out to be broken.
  void end_silence();

  size_t open_requests() const {
    return open_.size();
  }

private:
  /// One end of a connection.
  struct connection_end {
    /// Takes the bytes that arrive, as strings.
    receiver_of<std::string> host;
    /// The last ones that are on their way arrive then.
    time_point due;
  };

  struct connection {
    server_id member;
    connection_end at_member;
    connection_end at_client;
  };

  using end_of_connection = connection_end connection::*;

  void run();
  void tick();
  timespan latency();
  void dial(const dial_remote& msg);
  void send(uint64_t number, end_of_connection to, std::string_view text);
  void close(uint64_t number);
  void member_ended(server_id member);
  std::optional<server_id> member_at(const std::string& address) const;

  random_source rng_;
  sim_cluster* sim_ = nullptr;
  timespan interval_{};
  std::map<server_id, actor> routers_;
  std::set<server_id> silent_;
  std::map<uint64_t, connection> connections_;
  uint64_t last_connection_ = 0;
  std::map<request_id, outcome_handler> open_;
  request_id last_request_;
  std::unique_ptr<sim_system> sys_;
  group_actor client_;
  client_actor receiver_;
};

} // namespace caf::raft::testing
