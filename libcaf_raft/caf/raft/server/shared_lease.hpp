#pragma once

#include "caf/raft/core/read_lease.hpp"

#include <atomic>

namespace caf::raft {

/// The lease of a leader's role, as its server sees it. It is shared, since
/// messages would cost one for each read or each commit. The role changes it
/// before it tells any other member of a commit, a configuration or a transfer.
class shared_lease {
public:
  void commit_is(index_t x) {
    commit_ = x;
  }

  void ends_at(time_point x) {
    until_ = x;
  }

  /// Read the clock first: then the result is no older than that time.
  core::read_lease get() const {
    return {until_, commit_};
  }

private:
  std::atomic<time_point> until_{time_point::min()};
  std::atomic<index_t> commit_{index_t{}};
};

} // namespace caf::raft
