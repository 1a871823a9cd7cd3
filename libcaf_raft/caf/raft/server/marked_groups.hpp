#pragma once

#include "caf/raft/types.hpp"

#include <mutex>
#include <set>
#include <vector>

namespace caf::raft {

/// The groups of one node that have a certain problem, so that the status of each group can
/// point to the others. Any thread may use it.
class marked_groups {
public:
  void set(group_id id, bool has_problem);

  /// Returns the first few, without this one.
  std::vector<group_id> besides(group_id own) const;

private:
  mutable std::mutex mutex_;
  std::set<group_id> all_;
};

} // namespace caf::raft
