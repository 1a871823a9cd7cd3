#pragma once

#include "kvctl/commands.hpp"

namespace kvctl {

/// Runs `kvctl lock`. As with etcd's locks, each contender has a key
/// `NAME/LEASE`, the lease in hexadecimal, and the oldest key has the lock.
command_result lock(const options& opts, const environment& env);

} // namespace kvctl
