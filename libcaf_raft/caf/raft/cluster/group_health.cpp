#include "caf/raft/cluster/group_health.hpp"

#include "caf/raft/cluster/placement.hpp"
#include "caf/raft/core/quorum.hpp"
#include "caf/raft/data/awaited_vote.hpp"

#include <fmt/format.h>

namespace caf::raft::in_catalog {

namespace {

bool has_lost_directory(const table& state, const member& x,
                        const member_details& details) {
  auto i = state.directories.find(x.id);
  // A new member has no incarnation until the group has heard it.
  return x.incarnation && i != state.directories.end()
         && identity_in_group({x.id, i->second}, details.joined).incarnation
              != x.incarnation;
}

member_state judge_member(const table& state, const record& group,
                          const member& x, const member_details& details) {
  if (!answers(state, x.id))
    return member_state::down;
  if (has_lost_directory(state, x, details))
    return member_state::lost_directory;
  if (!is_up(state, x.id))
    return member_state::cannot_store;
  auto& machine = details.machine;
  if (machine.problem.starts_with(cannot_start_text))
    return member_state::cannot_start;
  if (state.is_stalled(group.id, x.id))
    return member_state::stalled;
  if (!machine.problem.empty())
    return machine.is_halted ? member_state::halted
                             : member_state::cannot_follow;
  return core::is_voter(group.members, x.id) ? member_state::works
                                             : member_state::learns;
}

void judge_links(const table& state, const record& group, group_health& to) {
  auto stores = [&](server_id id) {
    return to.members.at(id) >= member_state::halted;
  };
  for (auto& x : group.members.members)
    for (auto& y : group.members.members)
      if (state.misses(x.id, y.id) && stores(x.id) && stores(y.id))
        to.broken_links.insert(std::minmax(x.id, y.id));
  auto could_lead = [&](const member& x) {
    auto is_reached = [&](server_id id) {
      return stores(id) && !to.broken_links.contains(std::minmax(x.id, id));
    };
    return core::is_voter(group.members, x.id) && stores(x.id)
           && core::is_quorum(group.members, is_reached);
  };
  to.can_commit = std::ranges::any_of(group.members.members, could_lead);
}

} // namespace

group_health judge_group(const table& state, const record& group) {
  group_health result;
  std::set<entry_id> halts;
  for (auto& x : group.members.members) {
    auto details = state.details_of(group.name, x.id);
    auto found = result.members[x.id] = judge_member(state, group, x, details);
    result.copies += found == member_state::works ? 1 : 0;
    if (core::is_voter(group.members, x.id))
      halts.insert(details.machine.failed_entry);
  }
  result.wanted = wanted_copies(state, group);
  result.has_data = core::is_quorum(group.members, [&](server_id id) {
    return result.members.at(id) >= member_state::cannot_store;
  });
  judge_links(state, group, result);
  if (halts.size() == 1)
    result.halted_at = *halts.begin();
  return result;
}

readmission readmission_of(const table& state, const record& group,
                           const member_identity& node) {
  auto details = state.details_of(group.name, node.id);
  // The table may not know the new directory yet.
  auto directory = identity_in_group(node, details.joined).incarnation;
  if (!awaits_vote(group.members, node.id, directory))
    return readmission::not_needed;
  // A node that is down counts, since the table learns late that it is back.
  auto may_vote = [&](server_id id) {
    return !has_lost_directory(state, *core::find_member(group.members, id),
                               state.details_of(group.name, id));
  };
  auto works = details.machine.problem.empty() || may_be_slow(details.machine);
  return works && core::is_quorum(group.members, may_vote)
           ? readmission::awaited
           : readmission::needs_operator;
}

std::string describe_member(const table& state, const record& group,
                            server_id node, member_state x) {
  switch (x) {
    case member_state::down:
      return fmt::format("node {} is {}", node.value,
                         to_string(state.node_at(node).contact.health));
    case member_state::lost_directory:
      return fmt::format("node {} has lost its directory", node.value);
    case member_state::cannot_store:
      return fmt::format("at node {}, {}", node.value,
                         state.disk_problems.contains(node)
                           ? state.disk_problems.at(node)
                           : "the disk takes no writes");
    case member_state::cannot_start:
    case member_state::halted:
    case member_state::cannot_follow:
      return fmt::format("at node {}, {}", node.value,
                         state.details_of(group.name, node).machine.problem);
    case member_state::stalled:
      return fmt::format("at node {}, {}", node.value,
                         state.stalled.at(group.id).at(node));
    case member_state::learns:
      return fmt::format("the member at node {} has no vote", node.value);
    case member_state::works:
      break;
  }
  return {};
}

std::string describe_group(const table& state, const record& group,
                           const group_health& x) {
  auto result = fmt::format("{} of {} copies work", x.copies, x.wanted);
  for (auto [id, y] : x.members)
    if (y != member_state::works)
      result += "; " + describe_member(state, group, id, y);
  for (auto [from, to] : x.broken_links)
    result += fmt::format("; the link between nodes {} and {} is broken",
                          from.value, to.value);
  return result;
}

std::map<server_id, incarnation_t> directories_of(const configuration& nodes) {
  std::map<server_id, incarnation_t> result;
  for (auto& x : nodes.members)
    if (x.incarnation)
      result[x.id] = x.incarnation;
  return result;
}

} // namespace caf::raft::in_catalog
