#pragma once

#include <caf/raft/time.hpp>

#include <chrono>
#include <cstdint>

namespace kvnode::archive {

/// How much an archive keeps of one cluster. The two newest bases and the log after
/// them stay in any case.
struct limits {
  caf::raft::timespan age = std::chrono::hours(7 * 24);
  uint64_t bytes = uint64_t{4} << 30;
};

} // namespace kvnode::archive
