#pragma once

#include "kvnode/api/etcd/rpc.hpp"

namespace kvnode::etcd {

/// Answers Range by gRPC, and ends the call. Keys and values go from the store's result
/// to the stream, those of a large result only as the client takes them.
/// @pre The result is being delivered, and has no error.
void reply_with_range(rpc& call, const store_result& result);

} // namespace kvnode::etcd
