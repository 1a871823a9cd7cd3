#pragma once

#include "kvnode/api/etcd/rpc.hpp"

// Calls that do not reach their method, or not at once.

namespace kvnode::etcd {

std::unique_ptr<call> refuse_call(rpc_start start, rpc_error error);

/// A member of an older release would stop at the commands of a later version. A new cluster
/// switches after its first election, and a member that restarts has to apply that entry again.
enum class awaited_state : uint8_t { version_2, version_3, caught_up };

/// Keeps the events of a call until this member has a state, or refuses it after some seconds.
/// @param open Makes the call that gets them.
std::unique_ptr<call>
hold_call(rpc_start start, awaited_state until,
          std::function<std::unique_ptr<call>(rpc_start)> open);

} // namespace kvnode::etcd
