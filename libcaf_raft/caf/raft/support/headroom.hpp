#pragma once

#include "caf/raft/error.hpp"

#include <cstddef>

namespace caf::raft {

/// Checks that the process can open this many more files, and start this many more threads. Call
/// it before CAF needs them: CAF ends the process instead of reporting an error. Nothing is
/// reserved, so ask for a few more than are needed.
/// @returns `rejected` with the limit to raise.
result_of<done> check_headroom(size_t descriptors, size_t threads);

} // namespace caf::raft
