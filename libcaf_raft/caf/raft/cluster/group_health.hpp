#pragma once

#include "caf/raft/cluster/catalog_table.hpp"

// The only judgement of a group in the catalog. Placement, findings, metrics, backups,
// recovery and the handles all go by it.

namespace caf::raft::in_catalog {

/// Begins the `machine_state::problem` of a member that does not run at all.
inline constexpr std::string_view cannot_start_text
  = "its member cannot start: ";

/// The same if its state machine is stuck. Stored, like the text above.
inline constexpr std::string_view stuck_text = "the state machine is stuck";

/// Follows `cannot_start_text` while the member waits for the application.
inline constexpr std::string_view waits_for_factory_text
  = "it waits for the factory of a state machine, or for on_drop";

/// Returns whether a problem is only that something takes long, as it may with a large state.
inline bool may_be_slow(const machine_state& x) {
  return x.problem == stuck_text || x.problem.ends_with(waits_for_factory_text);
}

/// What a member is. The first state that applies counts.
enum class member_state : uint8_t {
  /// Its node does not answer.
  down,
  /// Its node has another directory than the one that the group knows.
  lost_directory,
  /// The disk of its node is full or stuck.
  cannot_store,
  cannot_start,
  /// It lacks entries, and its leader has found that it does not catch up.
  stalled,
  // The remaining members store entries, and their votes count.
  halted,
  /// Its program lacks the version of the group, or its state machine is stuck.
  cannot_follow,
  /// It has no vote.
  learns,
  works,
};

/// Returns whether a member does not work although its node answers.
constexpr bool is_broken(member_state x) {
  return x > member_state::down && x < member_state::learns;
}

struct group_health {
  std::map<server_id, member_state> members;
  /// How many members work, and how many should.
  size_t copies = 0;
  size_t wanted = 0;
  /// A majority of the voters have their data, on nodes that answer.
  bool has_data = false;
  /// A majority of the voters store entries, and one voter has links to such a majority.
  bool can_commit = false;
  /// The broken links between members that store entries, each with the smaller id first.
  /// They make no member broken, since it is not known which end is at fault.
  std::set<std::pair<server_id, server_id>> broken_links;
  /// The entry at which all voters have halted; none if one may have got past it.
  entry_id halted_at{};

  /// Returns whether the group has a member in this state at the node.
  bool is(server_id node, member_state x) const {
    auto i = members.find(node);
    return i != members.end() && i->second == x;
  }

  /// Returns whether any member may have a state machine that runs.
  bool may_have_state() const {
    return std::ranges::any_of(members, [](auto& x) {
      return x.second >= member_state::learns
             || x.second == member_state::cannot_store
             || x.second == member_state::stalled;
    });
  }

  /// Returns whether a new member could get the state from one that works.
  bool can_heal() const {
    return can_commit && copies > 0;
  }
};

group_health judge_group(const table& state, const record& group);

/// Tells a starting node whether to wait for its vote in a group.
enum class readmission : uint8_t {
  not_needed,
  /// The group has lost its majority for good, or the member does not work.
  needs_operator,
  awaited,
};

readmission readmission_of(const table& state, const record& group,
                           const member_identity& node);

/// Says why a member does not work, as in "node 3 is down"; empty if it does.
std::string describe_member(const table& state, const record& group,
                            server_id node, member_state x);

/// Says how many copies work and why the others do not, for people.
std::string describe_group(const table& state, const record& group,
                           const group_health& x);

/// Returns `table::directories` for a configuration of the catalog.
std::map<server_id, incarnation_t> directories_of(const configuration& nodes);

} // namespace caf::raft::in_catalog
