#include "caf/raft/cluster/repair_rule.hpp"

#include <set>

namespace caf::raft {

bool can_be_readmitted(const configuration& newest, server_id id) {
  auto has_majority = [&](const std::vector<server_id>& voters) {
    std::set<server_id> all{voters.begin(), voters.end()};
    for (auto& x : newest.members)
      if (x.returns && x.id != id)
        all.insert(x.id);
    return 2 * (all.size() - all.count(id)) > all.size();
  };
  return has_majority(newest.voters)
         && (newest.outgoing.empty() || has_majority(newest.outgoing));
}

} // namespace caf::raft
