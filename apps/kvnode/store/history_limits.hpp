#pragma once

#include <caf/raft/time.hpp>

#include <chrono>
#include <cstdint>

namespace kvnode {

struct history_limits {
  /// Older history is forgotten.
  caf::raft::timespan age = std::chrono::minutes(10);
  /// Above this size, history is forgotten after `least_history_age`; above twice
  /// this size, at once. By default only `cluster_limits::history` counts.
  uint64_t bytes = uint64_t{1} << 40;
};

/// The size of the compacted changes that running watches can still get.
constexpr uint64_t kept_for_watches = 8 << 20;

/// The time that a client has to go on from a revision that it has read.
constexpr auto least_history_age = std::chrono::seconds(30);

} // namespace kvnode
