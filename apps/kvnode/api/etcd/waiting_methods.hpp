#pragma once

// The methods that wait for changes, or for the parts of a backup.

#include "kvnode/api/etcd/rpc.hpp"

#include <memory>

namespace kvnode::etcd {

std::unique_ptr<call> open_watch(rpc_start start);

/// Cancels the first watch of a stream, and then fails it. Only for Node's client, which opens
/// a failed stream again without telling its program. Go's client would deadlock.
std::unique_ptr<call> refuse_watches(rpc_start start, rpc_error error);

std::unique_ptr<call> open_lock(rpc_start start);
std::unique_ptr<call> open_unlock(rpc_start start);

std::unique_ptr<call> open_campaign(rpc_start start);
std::unique_ptr<call> open_proclaim(rpc_start start);
std::unique_ptr<call> open_leader(rpc_start start);
std::unique_ptr<call> open_observe(rpc_start start);
std::unique_ptr<call> open_resign(rpc_start start);

std::unique_ptr<call> open_snapshot(rpc_start start);

/// Check and Watch of `grpc.health.v1.Health`.
std::unique_ptr<call> open_health(rpc_start start);

} // namespace kvnode::etcd
