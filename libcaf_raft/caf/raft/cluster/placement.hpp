#pragma once

#include "caf/raft/change.hpp"
#include "caf/raft/cluster/catalog_table.hpp"
#include "caf/raft/status.hpp"

#include <optional>

// The rules for where the groups of a catalog belong (docs/library/placement.md).

namespace caf::raft::in_catalog {

// -- rules of the table -------------------------------------------------------

// `table::apply` uses these, so a change of them needs another version of the table.

/// Returns whether the application lets groups move by themselves.
inline bool is_automatic(const placement_rules& x) {
  return x.rebalance || x.replace_after > timespan{};
}

bool is_up(const table_v2& state, server_id node);

/// Returns whether the voters on nodes that are up are a quorum. Whether the group really
/// has a majority is for `judge_group` to say.
bool has_majority(const table_v2& state, const configuration& members);

/// Returns whether no member is on its way in or out.
bool is_at_rest(const configuration& members);

/// Returns the nodes of a group, without those that are only about to join.
std::vector<server_id> present_nodes(const configuration& members);

/// Returns the nodes that a group will have when its present change has ended.
std::vector<server_id> future_nodes(const configuration& conf);

/// Returns how many voters a group should have.
uint64_t wanted_copies(const table_v2& state, const record& group);

/// Returns the oldest version that a member of the group needs.
uint64_t oldest_needed(const group_details& group);

/// Returns whether a node may get a member: it is up, stays, and runs every version that
/// the group may need. So no move takes the last member that can run the group.
bool can_take(const table_v2& state, server_id node,
              const group_details& group);

/// Chooses the members of a new group. It prefers nodes that are up, then those that keep
/// the majority out of one zone, then those with the fewest members.
std::vector<member> first_members(const table_v2& state,
                                  std::vector<member> candidates);

// -- the plan -----------------------------------------------------------------

/// Returns whether the leader hears a node, whatever the state of its disk.
bool answers(const table& state, server_id node);

/// Plans all moves that are needed. Costs time for each group and node.
overview plan_placement(const table& state);

/// Returns the planned moves that may begin now.
begin_moves next_moves(const table& state, const overview& plan);

/// Returns the request that brings a group to its `wanted` nodes; none if it is on its way.
std::optional<change> change_for(const table& state, const record& group);

/// Returns the nodes as the catalog's leader sees them; none if the table has just that.
std::optional<update_nodes>
news_of_nodes(const table& state, const status& leader, const options& cfg);

/// Returns the next change of the catalog's own members, if one is due. A node that is being
/// retired is removed once it is empty. A lost one becomes a learner then, if the number of
/// voters is even: so the catalog survives more failures, and never fewer.
std::optional<change> change_of_nodes(const overview& plan,
                                      const configuration& nodes);

} // namespace caf::raft::in_catalog
