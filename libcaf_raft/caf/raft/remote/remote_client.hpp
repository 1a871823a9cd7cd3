#pragma once

#include "caf/raft/interfaces/actors.hpp"
#include "caf/raft/remote_group.hpp"

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace caf::raft {

/// Begins an attempt to connect, which ends with one `remote_found`.
using remote_dialer = std::function<void(const dial_remote&)>;

/// The cluster whose member has answered first; none until then. Clients use no other one.
using chosen_cluster = std::shared_ptr<std::atomic<cluster_id>>;

/// For the client of a group in a catalog, which tells it where the members are.
struct named_group {
  group_id id{};
  std::string name{};
  /// Is asked whenever the client searches for the leader; may be none.
  receiver_of<locate_group> catalog{};
  timespan request_timeout = remote_request_timeout;
  /// The clients of one catalog share it: other clusters have groups of the same ids and
  /// names.
  chosen_cluster cluster = std::make_shared<std::atomic<cluster_id>>();
  /// Without a catalog: one of the groups at a `port_for_groups`.
  group_id at_port{};
};

/// Spawns an actor that stands in for the member of a group in a process that is
/// none: keeps the connections to the members, and sends them the requests of
/// this process (core/requests/remote_requests).
///
/// It connects to the given addresses. Without a catalog, it also connects to the
/// members that these name, at the same port. So it finds a cluster again whose members
/// have moved one by one. It sends no request to the member of another cluster.
/// @param types The description of the state machine that this process has.
remote_client_actor
spawn_remote_client(actor_system& sys, placement where, remote_dialer dial,
                    std::vector<std::string> addresses, std::string types = {},
                    named_group group = {});

} // namespace caf::raft
