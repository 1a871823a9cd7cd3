#pragma once

#include <cstdint>

namespace caf::raft::detail {

/// How many messages the library's actors have handled on this thread. Unlike a time,
/// that is a cost which a test can check.
inline thread_local uint64_t handled_messages = 0;

} // namespace caf::raft::detail
