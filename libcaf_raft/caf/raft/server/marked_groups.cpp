#include "caf/raft/server/marked_groups.hpp"

namespace caf::raft {

void marked_groups::set(group_id id, bool has_problem) {
  std::lock_guard guard{mutex_};
  if (has_problem)
    all_.insert(id);
  else
    all_.erase(id);
}

std::vector<group_id> marked_groups::besides(group_id own) const {
  constexpr size_t most = 8;
  std::vector<group_id> result;
  std::lock_guard guard{mutex_};
  for (auto i = all_.begin(); i != all_.end() && result.size() < most; ++i)
    if (*i != own)
      result.push_back(*i);
  return result;
}

} // namespace caf::raft
