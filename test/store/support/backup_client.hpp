#pragma once

#include "store/support/store_cluster.hpp"

namespace kvnode::testing {

/// Begins backups at any member, after pauses of up to `longest`. Each is read slowly,
/// and compared with the true history.
void take_backups(store_cluster& cluster, raft::timespan longest);

} // namespace kvnode::testing
