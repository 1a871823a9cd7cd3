#pragma once

#include "caf/raft/backup/restore_bounds.hpp"
#include "caf/raft/cluster/catalog_table_v2.hpp"

// The replicated state of the catalog. Beside the state of version 2, it has what tells a
// member that works from one whose node is merely up: the directories, disks and links
// of the nodes, the voters that do not catch up, and the nodes that have failed a group.
//
// The types in this file are stored. A change of them needs another version.

namespace caf::raft::in_catalog {

/// From the leader: the incarnations that the catalog's own configuration has.
struct update_directories {
  std::map<server_id, incarnation_t> all;
};

/// From a node: why its disk takes no writes; empty if it does again.
struct report_disk {
  server_id node;
  incarnation_t directory;
  std::string problem;
};

/// From the leader of a group: all its voters that do not catch up.
struct report_stalled {
  std::string name;
  group_id id;
  /// With the reasons, for people.
  std::map<server_id, std::string> voters{};
};

/// From a node: all nodes that are up, but to which it has no working link.
struct report_links {
  server_id node;
  std::set<server_id> broken{};
};

/// A node at which the member of a group does not work, or makes no progress.
struct failed_place {
  std::string name;
  group_id id;
  server_id node;
  /// For people.
  std::string reason{};
};

/// Keeps groups away from nodes (cluster/patience.hpp), or ends that.
struct avoid_nodes {
  std::vector<failed_place> begun{};
  std::vector<failed_place> ended{};
};

/// Why a group keeps away from a node.
struct avoidance {
  std::string reason;
  /// The application has asked for the move that has failed there.
  bool was_requested = false;
};

/// From a node that has taken a backup of all groups.
struct report_backup {
  /// The oldest version of the state machine in it.
  uint64_t version = 0;
};

/// From a node, before it looks up the receiver of the first message between groups.
struct report_senders {};

/// From a node, before it ends a restore: the messages that are in doubt, for people.
struct report_doubts {
  std::string text;
};

/// From a node: no later restore has to wait for the end of these replaced groups.
struct forget_replaced {
  std::set<group_id> groups{};
};

/// A group between `begin_restore` and `end_restore`.
struct awaited_group {
  /// The group that had its name before; may be none.
  group_id former;
  /// The restore has ended without it. It is awaited until it exists.
  bool is_missing = false;
};

/// Asks whether the group `id` has got its name from the group `former`, by one or several
/// restores or recoveries. It has not if the name was free in between.
struct has_replaced {
  std::string name;
  group_id id;
  group_id former;
};

/// The state machine. It also serves as the copy of the older versions, whose rules it
/// follows until `upgrade`.
struct table
  : in_machine::next_version<
      table_v2,
      raft::list<update_directories, report_disk, avoid_nodes, report_stalled,
                 begin_restore, end_restore, report_backup, report_senders,
                 forget_replaced, report_doubts, report_links>,
      raft::list<has_replaced>> {
  using table_v2::upgrade;
  void upgrade(const entry_info& entry, table_v2& old);

  using table_v2::apply;
  group_info apply(index_t index, const record& x);
  group_info apply(index_t index, const remove& x);
  verdict apply(index_t index, const add_restored& x);
  verdict apply(index_t index, const begin_moves& x);
  verdict apply(index_t index, const move_group& x);
  verdict apply(index_t index, const mend_group& x);
  verdict apply(index_t index, const update_directories& x);
  verdict apply(index_t index, const report_disk& x);
  verdict apply(index_t index, const report_links& x);
  verdict apply(index_t index, const avoid_nodes& x);
  verdict apply(index_t index, const report_stalled& x);
  verdict apply(index_t index, const begin_restore& x);
  verdict apply(index_t index, const end_restore& x);
  verdict apply(index_t index, const report_backup& x);
  verdict apply(index_t index, report_senders);
  verdict apply(index_t index, const forget_replaced& x);
  verdict apply(index_t index, const report_doubts& x);

  using table_v2::query;
  overview query(get_overview) const;
  bool query(const has_replaced& x) const;

  table query(whole_table) const {
    return *this;
  }

  bool avoids(group_id group, server_id node) const;

  bool is_stalled(group_id group, server_id node) const;

  /// Returns whether a node has reported that its link to another node is broken.
  bool misses(server_id node, server_id other) const;

  /// Returns whether messages from and to this group have to wait for a restore.
  bool awaits_restore(const std::string& name) const;

  bool runs_version_3 = false;
  std::map<server_id, incarnation_t> directories;
  /// Has only the nodes with a problem.
  std::map<server_id, std::string> disk_problems;
  /// Has only the groups that avoid a node.
  std::map<group_id, std::map<server_id, avoidance>> avoided;
  /// Has only the groups with such voters; see `report_stalled`.
  std::map<group_id, std::map<server_id, std::string>> stalled;
  std::map<std::string, awaited_group> restoring;
  /// A restore has ever begun.
  bool has_restored = false;
  /// A group was ever removed.
  bool has_removed = false;
  /// See `overview::backup_version`.
  uint64_t backup_version = 0;
  /// For each name that has passed from group to group, the first of these groups.
  std::map<std::string, group_id> first_with_name;
  /// Groups may have exchanged messages. Restores then have to begin with `begin_restore`,
  /// whichever program the restoring node runs.
  bool has_senders = false;
  /// The groups that restores and recoveries have replaced, and that may still run on nodes
  /// that are cut off.
  std::map<group_id, record> replaced;
  /// The last few `report_doubts`, the oldest first. Their clients may not have got them.
  std::vector<std::string> doubts;
  /// The targets of the moves that later requests have replaced since a group's last record.
  /// The group may have begun such a move already.
  std::map<group_id, std::set<std::vector<server_id>>> withdrawn;
  /// Has only the nodes with such links; see `report_links`.
  std::map<server_id, std::set<server_id>> broken_links;

  /// Begins like the older versions, since all answer `whole_table`.
  template <class Archive>
  friend void fields(Archive& ar, table& x) {
    ar(x.records, x.load, x.last, x.is_upgraded, x.details, x.nodes, x.rules,
       x.group_size, x.plans, x.least_version, x.runs_version_3, x.directories,
       x.disk_problems, x.avoided, x.stalled, x.restoring, x.has_restored,
       x.has_removed, x.backup_version, x.first_with_name, x.has_senders,
       x.replaced, x.doubts, x.withdrawn, x.broken_links);
  }

private:
  bool has_begun_restore(const std::string& name) const;
  void forget(group_id group);
  void keep_size(const record& group, uint64_t copies);
  void stop_avoiding(server_id node);
  void stop_avoiding_where_needed(server_id node);
};

} // namespace caf::raft::in_catalog
