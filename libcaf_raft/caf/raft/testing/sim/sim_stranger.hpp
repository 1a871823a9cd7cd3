#pragma once

#include "caf/raft/testing/sim_network.hpp"

#include <string>

namespace caf::raft::testing {

/// Connects to a member as a client that does not belong to the cluster, and
/// misbehaves in one of these ways, at random: says hello as a leader of
/// another cluster and goes on without waiting for admission; sends random
/// bytes; announces a huge frame; sends nothing.
void visit_as_stranger(sim_network& net, random_source& rng,
                       const std::string& address, server_id member);

} // namespace caf::raft::testing
