#pragma once

#include "caf/raft/net/secure_stream.hpp"
#include "caf/raft/net/transport.hpp"
#include "caf/raft/testing/sim_network.hpp"
#include "caf/raft/testing/sim_system.hpp"

#include <memory>
#include <string>

namespace caf::raft::testing {

/// The transport of one member's process on the simulated network. Connections
/// run their real code; only the sockets are replaced.
class sim_transport : public transport {
public:
  sim_transport(sim_network& net, sim_system& sys, server_id member,
                tls_policy_ptr tls, sim_release release = sim_release::current);

  outgoing_connection_actor connect(const std::string& address, const hello& me,
                                    peer_actor owner) override;

  result_of<std::string> listen(const std::string& address,
                                node_actor owner) override;

  void stop_listening() override;

  /// Ends the process. Nothing can be opened afterwards.
  void end() {
    ended_ = true;
  }

private:
  sim_network& net_;
  sim_system& sys_;
  server_id member_;
  tls_policy_ptr tls_;
  sim_release release_;
  bool ended_ = false;
};

} // namespace caf::raft::testing
