#pragma once

#include "caf/raft/cluster/catalog_table_v1.hpp"
#include "caf/raft/next_version.hpp"

#include <set>

// The catalog's state as long as a node may run 0.3.0; catalog_table.hpp extends it. Beside
// the records of version 1, it has the state of the nodes and what the groups are to become.
//
// The types in this file are stored, and must stay as they are.

namespace caf::raft::in_catalog {

/// A node's own description.
struct node_profile {
  std::string zone{};
  /// The address for clients in other processes; empty if the node serves none.
  std::string client_address{};
  /// The versions of the state machine that it runs; zero before it has registered.
  uint64_t oldest = 0;
  uint64_t newest = 0;

  bool operator==(const node_profile&) const = default;
};

/// A node as the catalog's leader sees it.
struct node_contact {
  std::string address{};
  node_health health = node_health::up;

  bool operator==(const node_contact&) const = default;
};

struct node_record {
  node_profile profile{};
  node_contact contact{};
  bool is_retiring = false;
  /// The group that the node is restoring. It keeps its data, although no record has it.
  group_id reserved{};
};

/// The state machine of one member.
struct machine_state {
  uint64_t running = 1;
  /// The oldest version that its snapshot and its log may need.
  uint64_t needed = 1;
  /// Why it applies nothing; empty if it does.
  std::string problem{};
  bool is_halted = false;
  entry_id failed_entry{};

  bool operator==(const machine_state&) const = default;
};

struct member_details {
  /// See `identity_in_group`.
  index_t joined{};
  machine_state machine{};
};

/// The part of a group's record that version 1 does not have.
struct group_details {
  /// Has the same ids as `record::members`.
  std::map<server_id, member_details> members{};
  /// The nodes that it moves to, in order; empty if it does not move.
  std::vector<server_id> wanted{};
  move_reason reason = move_reason::requested;
  /// The number of voters that it is to grow to; zero once it has had them.
  uint64_t grows_to = 0;
  /// The application has chosen its nodes.
  bool is_pinned = false;
  uint64_t first_version = 1;
  std::set<entry_id> skipped{};
  /// How often it was mended. Its members start again each time.
  uint64_t mended = 0;
};

// -- commands and queries -----------------------------------------------------

/// Takes the place of `add_record`.
struct create_group {
  std::string name;
  std::vector<member> candidates;
  /// The group gets all candidates.
  bool is_pinned = false;
  /// Fails with `overloaded` if the catalog has yet to hear from a candidate.
  bool can_wait = false;
};

/// Returns a new id for a group that this node restores.
struct reserve_id {
  server_id node;
};

/// Lists a group whose state its only member has stored under the reserved id.
struct add_restored {
  std::string name;
  group_id id;
  member first;
  /// How many voters it is to get.
  uint64_t voters = 0;
  uint64_t version = 1;
  /// The group that has the name so far, and is removed; may be none.
  group_id replaces{};
};

struct register_node {
  server_id id;
  node_profile profile;
};

/// From the leader: all nodes, and its options.
struct update_nodes {
  std::map<server_id, node_contact> all;
  placement_rules rules;
  uint64_t group_size = 0;

  bool operator==(const update_nodes&) const = default;
};

struct begin_moves {
  /// The `table::plans` of the state that they were planned for.
  uint64_t plans = 0;
  std::vector<group_move> moves;
};

struct report_machine {
  std::string name;
  group_id id;
  server_id node;
  /// Both as the member was started.
  index_t joined;
  uint64_t mended = 0;
  machine_state machine;
};

/// The answer to all of these commands.
struct verdict {
  group_info group{};
  errc code = errc::none;
  std::string text{};
};

/// Returns the `location` of a group.
struct find_group {
  std::string name;
};

struct location {
  /// Its id is zero if there is no such group.
  group_info group;
  /// The `client_address` of all nodes that have one.
  std::map<server_id, std::string> addresses;
};

/// The state machine. Until `upgrade`, it follows the rules of `table_v1`.
struct table_v2
  : in_machine::next_version<
      table_v1,
      raft::list<create_group, reserve_id, add_restored, register_node,
                 update_nodes, begin_moves, report_machine, move_group,
                 retire_node, mend_group, drop_versions>,
      raft::list<find_group, get_overview>> {
  void upgrade(const entry_info& entry, table_v1& old);

  group_info apply(index_t index, const add_record& x);
  group_info apply(index_t index, const record& x);
  group_info apply(index_t index, const remove& x);
  verdict apply(index_t index, const create_group& x);
  verdict apply(index_t index, const reserve_id& x);
  verdict apply(index_t index, const add_restored& x);
  verdict apply(index_t index, const register_node& x);
  verdict apply(index_t index, const update_nodes& x);
  verdict apply(index_t index, const begin_moves& x);
  verdict apply(index_t index, const report_machine& x);
  verdict apply(index_t index, const move_group& x);
  verdict apply(index_t index, const retire_node& x);
  verdict apply(index_t index, const mend_group& x);
  verdict apply(index_t index, const drop_versions& x);

  using table_v1::query;
  location query(const find_group& x) const;
  /// In catalog_table.cpp.
  overview query(get_overview) const;

  table_v2 query(whole_table) const {
    return *this;
  }

  /// Returns empty details if there are none.
  const group_details& details_of(const std::string& name) const;
  member_details details_of(const std::string& name, server_id node) const;

  /// A node that the catalog does not have is down, or lost if nodes can be.
  const node_record& node_at(server_id id) const;

  /// Whether an operator retires the node, or has removed it from the catalog.
  bool is_given_up(server_id id) const {
    return !nodes.contains(id) || nodes.at(id).is_retiring;
  }

  bool is_upgraded = false;
  std::map<std::string, group_details> details;
  std::map<server_id, node_record> nodes;
  placement_rules rules;
  /// `options::members`; zero until the leader has told it.
  uint64_t group_size = 0;
  /// Counts the commands that make plans obsolete.
  uint64_t plans = 0;
  /// From `drop_versions`.
  uint64_t least_version = 1;

  /// Begins like version 1, since both answer `whole_table`.
  template <class Archive>
  friend void fields(Archive& ar, table_v2& x) {
    ar(x.records, x.load, x.last, x.is_upgraded, x.details, x.nodes, x.rules,
       x.group_size, x.plans, x.least_version);
  }

private:
  verdict add(const std::string& name, group_id id, std::vector<member> members,
              group_details more);
  void note_members(const record& group);
  std::string why_not_skipped(const mend_group& x) const;
};

} // namespace caf::raft::in_catalog
