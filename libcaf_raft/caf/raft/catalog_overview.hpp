#pragma once

#include "caf/raft/detail/bindings.hpp"
#include "caf/raft/types.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

// The nodes of a catalog and its plan (docs/library/placement.md). These types are sent by
// their fields: add members and values only at their end.

namespace caf::raft::in_catalog {

enum class node_health : uint8_t {
  up,
  /// The catalog's leader has not heard it for an election timeout.
  down,
  /// The same for `placement_rules::replace_after`.
  lost,
  /// It answers, but its disk is full or stuck.
  cannot_store,
};

std::string_view to_string(node_health x);

struct node_info {
  server_id id;
  std::string address;
  std::string zone;
  node_health health = node_health::up;
  bool is_retiring = false;
  /// How many groups have a member there.
  uint64_t members = 0;
  /// The versions of the state machine that it runs; zero until it has told them.
  uint64_t oldest_version = 0;
  uint64_t newest_version = 0;
};

/// Why a group moves, the most urgent reason first.
enum class move_reason : uint8_t {
  /// It goes back, since the node that it was moving to cannot take it.
  given_up,
  lost_node,
  /// It lacks a member, or has one that does not work.
  too_few_members,
  retiring_node,
  /// Its majority is in one zone.
  zones,
  balance,
  requested,
};

std::string_view to_string(move_reason x);

struct group_move {
  std::string name;
  std::vector<server_id> from;
  std::vector<server_id> to;
  move_reason reason = move_reason::requested;
};

enum class problem_kind : uint8_t {
  /// The state machine of a member has thrown: see `mend_group`.
  halted,
  /// Too many of its nodes are down, cannot store, do not reach each other, or have lost
  /// their directories: see `recover_here`.
  no_majority,
  /// It has to leave a node, and no other one can take it.
  no_place,
  /// One of its members cannot start, or cannot follow it.
  cannot_run,
  /// Fewer of its members work than it should have, and no other kind says why.
  too_few_copies,
  /// A `move_group` has made no progress, and was given up.
  move_given_up,
  /// Its messages wait until a restore has ended.
  awaits_restore,
  /// Two of its nodes do not reach each other, so it survives fewer failures than it should.
  broken_link,
};

std::string_view to_string(problem_kind x);

struct group_problem {
  std::string name;
  problem_kind kind = problem_kind::halted;
  /// For people.
  std::string text;
  /// The entry whose command has halted it, if it was one.
  entry_id entry{};
};

struct overview {
  std::vector<node_info> nodes;
  uint64_t groups = 0;
  /// The moves that are under way.
  std::vector<group_move> moves;
  /// The moves that are to follow, in order.
  std::vector<group_move> planned;
  /// No move begins, since at least half of the nodes are not up.
  bool is_paused = false;
  /// Names every group that is below its number of copies, some more than once.
  std::vector<group_problem> problems;
  /// The oldest version of the state machine that a member may need, at a restart or for a
  /// new member. Zero without groups.
  uint64_t oldest_version = 0;
  /// The oldest version that a restore of the last complete backup needs. Zero if no node
  /// has reported a backup.
  uint64_t backup_version = 0;

  CAF_RAFT_ALL_MEMBERS(nodes, groups, moves, planned, is_paused, problems,
                       oldest_version, backup_version)
};

} // namespace caf::raft::in_catalog

CAF_RAFT_BOUND_MEMBERS(caf::raft::in_catalog::overview, 7)
