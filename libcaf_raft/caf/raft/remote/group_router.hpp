#pragma once

#include "caf/raft/interfaces/actors.hpp"

#include <algorithm>
#include <array>

namespace caf::raft {

/// The kinds in the order of `request_kind`. A barrier is never sent.
inline constexpr std::array remote_kinds{
  remote_kind::command, remote_kind::query,     remote_kind::local_query,
  remote_kind::probe,   remote_kind::operation, remote_kind::feed};

inline request_kind request_kind_of(remote_kind x) {
  return static_cast<request_kind>(std::ranges::find(remote_kinds, x)
                                   - remote_kinds.begin());
}

/// Says why a port of `publish_group` does not serve a client that names a group.
std::string only_group_text(group_id wanted);

/// Spawns an actor that passes the requests of other processes to the members in this one,
/// in order, and returns their answers. It checks no rights.
group_router_actor spawn_group_router(actor_system& sys);

} // namespace caf::raft
