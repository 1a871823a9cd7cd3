#include "caf/raft/cluster/admission.hpp"

#include "caf/raft/cluster/cluster_bootstrap.hpp"
#include "caf/raft/core/membership.hpp"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

namespace caf::raft {

namespace {

bool lists(const placed_configuration& conf, const member_identity& identity) {
  return conf.value != nullptr && core::names(*conf.value, identity);
}

/// Ranks answers: the lower, the more helpful to the operator.
ptrdiff_t rank(introduction_verdict verdict) {
  using enum introduction_verdict;
  constexpr std::array order{lost_directory, waiting, differs, not_a_member};
  return std::ranges::find(order, verdict) - order.begin();
}

} // namespace

std::optional<index_t> newest_stored(member_identity self,
                                     const configuration& initial,
                                     const members_by_group& groups) {
  if (groups.size() > 1)
    return std::nullopt;
  if (groups.empty())
    return core::names(initial, self) ? std::optional{index_t{}} : std::nullopt;
  auto& newest = groups.begin()->second.newest;
  return lists(newest, self) ? std::optional{newest.index} : std::nullopt;
}

placed_configuration judge_of_incarnations(const members_by_group& groups) {
  return groups.size() == 1 ? groups.begin()->second.committed
                            : placed_configuration{};
}

std::optional<introduction_answer>
answer_unformed(member_identity self, const configuration& initial,
                const members_by_group& groups, const introduce& msg) {
  std::optional<introduction_answer> result;
  for (auto& [id, known] : groups) {
    if (known.committed.value == nullptr)
      continue;
    auto answer = answer_unformed(self, initial, *known.committed.value, msg);
    if (!answer)
      return std::nullopt;
    if (!result || rank(answer->verdict) < rank(result->verdict))
      result = std::move(answer);
  }
  return result ? result : answer_unformed(self, initial, initial, msg);
}

std::optional<bootstrapped>
bootstrapped_for(member_identity self, cluster_id cluster,
                 const configuration& initial, const members_by_group& groups,
                 const member_identity& to) {
  bootstrapped result{self, cluster, initial, std::nullopt};
  if (core::names(initial, to))
    return result;
  for (auto& [id, known] : groups)
    if (lists(known.committed, to)) {
      result.members = *known.committed.value;
      return result;
    }
  return std::nullopt;
}

bool can_be_readmitted(const configuration& newest, server_id id) {
  auto has_majority = [&](const std::vector<server_id>& voters) {
    std::set<server_id> all{voters.begin(), voters.end()};
    for (auto& x : newest.members)
      if (x.returns && x.id != id)
        all.insert(x.id);
    auto others = std::ranges::count_if(all, [&](server_id x) {
      return x != id && !core::names(newest, {x, absent_incarnation});
    });
    return 2 * static_cast<size_t>(others) > all.size();
  };
  return has_majority(newest.voters)
         && (newest.outgoing.empty() || has_majority(newest.outgoing));
}

} // namespace caf::raft
