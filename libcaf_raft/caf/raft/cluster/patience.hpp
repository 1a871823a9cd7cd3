#pragma once

#include "caf/raft/cluster/catalog_table.hpp"
#include "caf/raft/status.hpp"

// When the catalog gives up on a member (docs/library/placement.md). These timers only
// decide when a group tries another node. No group loses a voter before it has a new one.

namespace caf::raft::in_catalog {

/// Returns why a node takes no writes, for `report_disk`; empty if it does.
/// @param own The status of its member of the catalog.
std::string disk_problem_of(const status& own);

/// A learner holds no election, so it names its last leader for as long as it hears no other.
inline bool reaches_leader(const status& own) {
  return own.leader && !own.symptoms.is_leader_unreachable;
}

/// Returns whether the copy of the catalog at a node gets the news.
/// @param own The status of its member of the catalog.
bool follows_catalog(const status& own);

/// Returns after how long a node reports a member that has yet to start.
timespan patience_with_start(const options& cfg);

/// How far a member has got. Later steps come first.
struct member_progress {
  index_t match_index;
  /// The chunks of a snapshot that it has stored.
  uint64_t stored_chunks = 0;
  /// What its leader has written of the snapshot that it waits for.
  uint64_t awaited_bytes = 0;

  auto operator<=>(const member_progress&) const = default;
};

/// The furthest that a member has got, and since when it has got no further.
struct progress_mark {
  member_progress best;
  time_point since;
};

/// Finds the new members of one group that make no progress. Only its leader sees that.
class progress_watch {
public:
  explicit progress_watch(const options& cfg);

  /// Returns whether the group waits for a new member.
  static bool is_needed(const table& state, const record& group);

  /// Call it regularly while it `is_needed`.
  /// @param own The status of this node's member.
  avoid_nodes look(const table& state, const record& group, const status& own,
                   time_point now);

private:
  timespan patience_;
  std::map<server_id, progress_mark> marks_;
};

/// Finds the voters of one group that do not catch up although their nodes are up. It goes
/// by what they acknowledge, so the cause does not matter: a disk without room for the
/// snapshot, a broken link to the leader, a member that hangs.
class stall_watch {
public:
  explicit stall_watch(const options& cfg);

  /// Returns the report that is due; none if the table has just that.
  /// @param own The status of this node's member. Only a leader reports.
  std::optional<report_stalled> look(const table& state, const record& group,
                                     const status& own, time_point now);

  /// Returns whether a voter was behind at the last look, so that another one is needed.
  bool is_waiting() const {
    return !marks_.empty();
  }

private:
  timespan patience_;
  /// The end of the leader's log at the last look. Under load, no voter has the present end.
  std::optional<index_t> expected_;
  std::map<server_id, progress_mark> marks_;
};

/// Finds the broken links of one node. The catalog's leader sees only its own links, and an
/// idle group does not use its links at all.
class link_watch {
public:
  explicit link_watch(const options& cfg);

  /// Returns the report that is due; none if the table has just that.
  /// @param own The status of this node's member of the catalog, with its connections.
  std::optional<report_links> look(const table& state, const status& own,
                                   time_point now);

private:
  struct link {
    uint64_t received_bytes = 0;
    /// For how long it has not been seen working.
    timespan silence{};
  };

  timespan patience_;
  time_point last_look_;
  std::map<server_id, link> links_;
};

/// Finds the members of all groups that stay broken, and the nodes that deserve another try.
class fault_watch {
public:
  /// Call it when the catalog has changed.
  void look(const table& state, time_point now);

  /// Returns the command that is due; an empty one if none is.
  avoid_nodes due(const table& state, const options& cfg, time_point now) const;

private:
  using place = std::pair<group_id, server_id>;

  struct fault {
    failed_place where;
    time_point since;
    /// The catalog has chosen this member, which has failed before it had a copy.
    bool is_new = false;
  };

  std::map<place, fault> faults_;
  std::map<place, time_point> avoided_since_;
};

} // namespace caf::raft::in_catalog
