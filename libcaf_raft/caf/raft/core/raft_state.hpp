#pragma once

#include "caf/raft/core/log_tail.hpp"
#include "caf/raft/data/log_write.hpp"
#include "caf/raft/data/member_identity.hpp"
#include "caf/raft/data/snapshot.hpp"
#include "caf/raft/settings.hpp"
#include "caf/raft/time.hpp"
#include "caf/raft/types.hpp"

#include <optional>
#include <vector>

namespace caf::raft::core {

enum class role_kind : uint8_t { follower, pre_candidate, candidate, leader };

/// The state that passes from one role to the next. A role lasts for one
/// tenure, so its term never changes.
struct raft_state {
  group_id group;
  /// This member.
  member_identity me;
  term_t term;
  /// The candidate that has our vote in this term; none if we have not voted.
  server_id voted_for;
  /// The leader of this term, if it is known.
  server_id leader;
  /// Identifies this tenure. Each role gets a new one.
  tenure_id tenure;
  /// When this follower or candidate campaigns next. Only a message from a
  /// leader or a granted vote postpones it (§3.4). A newer term or a lost
  /// election does not, so that a member that cannot win does not delay one
  /// that can. Empty after a leadership.
  std::optional<time_point> election_due;
  /// We have no vote, but since we last heard from a leader, a voter with an older
  /// log has asked for it. See `may_campaign`.
  bool blocks_a_voter = false;
  log_tail log;
  index_t commit_index;
  /// The newest snapshot that is stored here; null if there is none.
  snapshot_head_ptr snapshot;
  /// How many entries it covers beyond the previous snapshot; zero if unknown.
  uint64_t snapshot_distance = 0;
  /// The newest one that is no checkpoint, and so can be sent. If a checkpoint has replaced
  /// it, it lasts only while it is being read.
  snapshot_head_ptr whole_snapshot;
  /// The write of the last compaction. The next one waits until it is stored.
  write_id compacting;
  /// The write that replaced the log by `snapshot`. None once it is stored and
  /// the state machine has been told.
  write_id installing;

  const configuration& members() const {
    return *log.newest_configuration().value;
  }

  hard_state state() const {
    return {term, voted_for};
  }

  /// Returns an empty write with the next number.
  log_write next_write() {
    log_write result;
    result.group = group;
    result.number = log.next_write();
    return result;
  }
};

/// Returns the state for the next tenure, in the same term or in a newer one. A
/// newer term clears the vote and the leader. In the same term the vote stays,
/// whichever role comes next: a server votes at most once in a term (§3.4).
/// @pre `term >= from.term`.
raft_state next_state(raft_state from, term_t term, tenure_id tenure);

/// How a tenure begins.
struct tenure_start {
  raft_state state;
  /// As wanted, or a follower if this member may not campaign.
  role_kind role = role_kind::follower;
  /// To be stored in this order, before any write of the role.
  std::vector<log_write> writes;
  /// The write that makes the term, and a candidate's vote for itself, durable;
  /// none if the term was entered before.
  write_id term_write;
  /// Whether the snapshot has replaced the log.
  bool is_log_replaced = false;
};

/// Starts the next tenure, from `next_state`.
/// @param from     The state at the end of the last tenure.
/// @param wanted   The role that should follow.
/// @param snapshot The newest snapshot that is stored here, or null. It may
///                 have arrived when no role could install it.
/// @pre `term >= from.term`.
tenure_start start_tenure(raft_state from, role_kind wanted, term_t term,
                          tenure_id tenure, const snapshot_head_ptr& snapshot);

/// Returns a random duration of at least `election_timeout` and less than that
/// plus `election_jitter` (§3.4).
/// @param draw A random number.
timespan random_timeout(const settings& cfg, uint64_t draw);

/// Raises the commit index to `to`, but not beyond the log. Never lowers it.
/// @returns Whether it changed.
bool advance_commit(raft_state& self, index_t to);

/// Returns the last index that may be applied: committed *and* durable here.
index_t applicable_index(const raft_state& self);

/// Whether this member may campaign: it must be a voter of the newest
/// configuration in its log, in its current incarnation.
///
/// The exception is a member that is losing its vote (§4.2.2) or is about to get one.
/// After an interrupted change, others may need that vote. If its log is newer, it
/// must refuse them, and may be the only member that can win. So it campaigns once
/// that has happened (`blocks_a_voter`), without counting its own vote.
bool may_campaign(const raft_state& self);

} // namespace caf::raft::core
