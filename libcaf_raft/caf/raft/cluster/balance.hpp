#pragma once

#include "caf/raft/core/priority.hpp"

#include <algorithm>
#include <map>

namespace caf::raft::balance {

/// The load that a node announces while its disk is full or stuck. It is a number, so that the
/// balance of 0.3.0 avoids such a node, too.
inline constexpr size_t takes_no_groups = size_t{1} << 30;

/// Decides which leaderships a node gives away, and to whom: to the voter whose node
/// leads the fewest groups, if that is at least two fewer than this one. So each
/// transfer makes the numbers more even, whichever members the groups have, and none
/// is a reason for the opposite one.
/// @param led    The groups that this node leads.
/// @param loads  How many groups the other nodes lead. Missing ones count as equal to
///               this node.
/// @param drains Whether to give groups away whatever the numbers are, except for `takes_no_groups`.
/// @param limit  The most transfers.
template <class Group>
std::map<Group, server_id>
plan_transfers(const std::map<Group, core::succession>& led,
               std::map<server_id, size_t> loads, bool drains, size_t limit,
               time_point now) {
  // All other nodes may decide the same at this time, so a transfer counts for each.
  auto senders = std::max<size_t>(loads.size(), 1);
  auto load = [&](server_id id) {
    return loads.try_emplace(id, led.size()).first->second;
  };
  std::map<Group, server_id> result;
  for (auto& [group, x] : led) {
    if (result.size() >= limit)
      break;
    if (x.voters.empty() || now < x.not_before)
      continue;
    auto to = std::ranges::min(x.voters, {}, load);
    if (load(to) >= takes_no_groups && !x.last_resort.empty())
      to = std::ranges::min(x.last_resort, {}, load);
    if (load(to) + 2 <= led.size() - result.size()
        || (drains && load(to) < takes_no_groups)) {
      result[group] = to;
      loads[to] += senders;
    }
  }
  return result;
}

} // namespace caf::raft::balance
