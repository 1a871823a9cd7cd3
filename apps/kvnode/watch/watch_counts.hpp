#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>

namespace kvnode {

/// The watches of all threads of a member, for its limits and its metrics.
struct watch_counts {
  std::atomic<uint64_t> open = 0;
  /// The same, counted as for `watch_limits`.
  std::atomic<size_t> weight = 0;
  /// The requests for watches that wait until the member has caught up.
  std::atomic<size_t> waiting_bytes = 0;
  /// Those that the member has ended, since they had missed a revision.
  std::atomic<uint64_t> canceled = 0;

  // Each hub measures its part of these once a second.

  /// Those whose events wait for their turn, their client or memory.
  std::atomic<uint64_t> behind = 0;
  /// The revisions by which these are behind, added up.
  std::atomic<uint64_t> lag = 0;
};

} // namespace kvnode
