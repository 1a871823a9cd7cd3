#include "caf/raft/core/quorum.hpp"

#include <algorithm>

namespace caf::raft::core {

namespace {

/// Returns the last index that a majority of these voters has stored.
index_t majority_index(const std::vector<server_id>& voters,
                       const std::function<index_t(server_id)>& match_index) {
  if (voters.empty())
    return index_t{};
  std::vector<index_t> xs(voters.size());
  std::ranges::transform(voters, xs.begin(), std::cref(match_index));
  // In descending order, the element at n/2 and those before it are a majority:
  // n/2 + 1 elements.
  auto place = xs.begin() + std::ssize(xs) / 2;
  std::nth_element(xs.begin(), place, xs.end(), std::greater<index_t>{});
  return *place;
}

bool is_majority(const std::vector<server_id>& voters,
                 const std::function<bool(server_id)>& has) {
  auto n = std::count_if(voters.begin(), voters.end(), has);
  return static_cast<size_t>(n) > voters.size() / 2;
}

} // namespace

index_t quorum_index(const configuration& conf,
                     const std::function<index_t(server_id)>& match_index) {
  auto result = majority_index(conf.voters, match_index);
  if (conf.outgoing.empty())
    return result;
  return std::min(result, majority_index(conf.outgoing, match_index));
}

bool is_quorum(const configuration& conf,
               const std::function<bool(server_id)>& has) {
  return is_majority(conf.voters, has)
         && (conf.outgoing.empty() || is_majority(conf.outgoing, has));
}

tally_result tally(const configuration& conf,
                   const std::map<server_id, bool>& votes) {
  auto said = [&](server_id id, bool vote) {
    auto i = votes.find(id);
    return i != votes.end() && i->second == vote;
  };
  if (is_quorum(conf, [&](server_id id) { return said(id, true); }))
    return tally_result::won;
  if (!is_quorum(conf, [&](server_id id) { return !said(id, false); }))
    return tally_result::lost;
  return tally_result::pending;
}

} // namespace caf::raft::core
