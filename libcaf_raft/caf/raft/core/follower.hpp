#pragma once

#include "caf/raft/core/raft_state.hpp"
#include "caf/raft/data/durable.hpp"
#include "caf/raft/data/log_write.hpp"
#include "caf/raft/data/message.hpp"
#include "caf/raft/settings.hpp"

#include <optional>

namespace caf::raft::core {

/// The state of one followership. A learner is a follower that does not
/// campaign.
struct follower {
  raft_state state;
  /// When to campaign if no leader is heard from until then.
  time_point election_deadline;
  /// The election timeout, drawn once for each followership (§3.4).
  timespan timeout{};
  /// When we last heard from the leader, if there is one.
  time_point leader_heard;
  /// The leader's tenure, which our answers repeat.
  tenure_id leader_tenure;
  /// Up to this index our log matches the current leader's: the last entry of
  /// all append_entries that were accepted from it. Not our last index: later
  /// entries may come from another leader.
  index_t accepted;
  /// The last index that was acknowledged to the current leader.
  index_t acknowledged;
  /// The newest write when this followership began. The term is stored by it or
  /// by an earlier one. Until it is stored, nothing is acknowledged, not even
  /// entries that have long been durable: a success also promises that no
  /// leader of an older term can still change the log (§3.8).
  write_id begun_with;
  /// Whether an answer was withheld for that reason.
  bool owes_answer = false;

  /// Entries of the current leader for which the disk had no free space.
  struct untaken_entries {
    /// The entry before them, which our log has.
    entry_id prev;
    /// With so much free space it is worth asking for them again.
    size_t bytes = 0;
  };

  std::optional<untaken_entries> untaken;
  /// Node heartbeats speak for the leader, and `election_deadline` is void (sleep.hpp).
  bool sleeps = false;
  /// This node takes no leadership that another member can take.
  bool drains = false;
  /// The last entry that this member has acknowledged, according to the current leader.
  index_t credited{};
};

/// Starts a followership. It begins without a leader, even if the previous role
/// knew one in this term: the next message of the leader sets it again.
/// @param draw A random number for the election timeout.
/// @pre The write that stores the term has its number from `self.log` already.
follower become_follower(raft_state self, time_point now, const settings& cfg,
                         uint64_t draw);

// -- votes (§3.4, §3.6.1) -----------------------------------------------------

/// Decides a vote in our own term: first come, first served, and only for a log
/// that is at least as up-to-date as ours (§3.6.1). If the vote is granted,
/// `self.voted_for` is set, and the answer may be sent once that is durable. It
/// does not matter whether we are a voter: the configuration decides whom a
/// candidate asks, not whom a server answers (§4.1). Pre-candidates decide in
/// the same way, since they keep the vote of their followership.
///
/// A candidate that asks again gets the vote again, but only while its log is
/// still up-to-date enough: if it crashed before its log was stored, it may
/// return in the same term with fewer entries. Our own entries count even if
/// they are not durable yet, since they are stored before the vote.
/// @pre `msg.term == self.term`, and it is not a pre-vote.
bool grant_vote(raft_state& self, const request_vote& msg);

/// Decides a pre-vote: whether we *would* vote for the sender in that term
/// (§9.6). It promises and changes nothing, so the answer may be sent at once.
/// @param leader_is_alive Whether we heard from a leader other than the sender
///                        within the election timeout.
bool grant_pre_vote(const raft_state& self, const request_vote& msg,
                    bool leader_is_alive);

/// Returns the answer to a request for a vote or a pre-vote. It carries our own
/// term; only a granted pre-vote carries the term that the sender asked about.
vote_result vote_answer(const raft_state& self, const request_vote& msg,
                        bool granted);

/// Returns the reason for a refusal, for people: it decides nothing.
/// @pre `grant_vote` or `grant_pre_vote` has just refused this request.
vote_refusal why_refused(const raft_state& self, const request_vote& msg,
                         bool leader_is_alive);

// -- the leader's messages (§3.5) ---------------------------------------------

/// The effect of an append_entries on a log (§3.5).
struct match_result {
  /// Whether the log has `prev`. If not, `hint` says where to try next.
  bool matches = false;
  entry_id hint;
  /// The first conflicting entry: it and all after it must be removed. Zero if
  /// there is none.
  index_t truncate_from;
  /// The first entry of the message that the log lacks: an offset into
  /// `append_entries::entries`, or its size if there is none.
  size_t first_new = 0;
};

/// Compares a message with the log, without changing it. Entries that the log
/// already has are never removed: an old or repeated message must not shorten
/// it (§3.5). Entries up to the log's base are committed, so every leader has
/// them, and they match without a comparison.
/// @note O(log n) for a message of new entries, O(k log n) for one that repeats
///       k entries.
match_result match(const log_tail& log, const append_entries& msg);

/// The effects of an append_entries.
struct append_outcome {
  /// To be stored. The success is acknowledged when it is durable.
  std::optional<log_write> write;
  /// To be sent at once: a refusal, or a success if the last entry of the
  /// message is already durable. A message without entries is answered with the
  /// durable part of the log up to its `prev`; while entries wait for free
  /// space, up to the entry before them. There is no success before the term is
  /// durable; `acknowledge` sends it later.
  std::optional<append_result> answer;
};

/// Accepts the sender as the leader of the term, and its entries. The commit
/// index advances to the last entry of the message at most.
/// @param free_bytes The free space on the disk. Entries that do not fit are not
///                  appended, and neither they nor later ones are answered
///                  before there is space for them (`ask_again`).
/// @pre `msg.term == self.state.term`. The process stops if there is a second
///      leader in the term, or if the message contradicts committed entries or
///      earlier messages of its sender.
append_outcome on_append(follower& self, const append_entries& msg,
                         time_point now, size_t free_bytes);

/// Asks the leader to send `untaken` again, since there is free space for it.
/// The answer is a refusal whose hint is the entry before the message.
std::optional<append_result> ask_again(follower& self);

/// Whether there is no space for `untaken`, and compaction will not make any. Entries
/// of earlier terms may be committed only after one of the leader's term (§3.6.2), so
/// a log that is full of them would wait forever.
bool log_must_grow(const follower& self);

/// Records a message of the leader of our term, and postpones the election.
void on_leader_message(follower& self, const member_identity& from,
                       tenure_id leader_tenure, time_point now);

/// The log matches the leader's up to `index`, and all of that is committed.
/// @returns What may be acknowledged at once.
std::optional<append_result> accept_up_to(follower& self, index_t index);

/// Follows the commit index that the leader has told us, if we know that our log matches
/// the leader's up to there. The leader's word is not enough: it may have its
/// acknowledgements from another directory, or from a newer copy of this one.
void follow_commit(follower& self, index_t commit);

/// Accepts a heartbeat and follows its commit index. The answer promises
/// nothing about the log.
heartbeat_result on_heartbeat(follower& self, const heartbeat& msg,
                              time_point now);

/// Whether our log lacks entries that the leader counts as acknowledged by us,
/// in this tenure and by this incarnation: an old copy of the directory was
/// restored, or the disk lost data that it had stored. Such a member must stop:
/// it would be counted for entries that it does not have.
bool lacks_acknowledged(const follower& self, const heartbeat& msg);

/// The same for a log that is long enough, but has other entries.
bool lacks_acknowledged(const follower& self, const append_entries& msg);

/// Advances the commit index as a heartbeat does.
void on_commit_notice(follower& self, const commit_notice& msg);

/// Tells the log which writes are stored, and acknowledges the accepted entries
/// that became durable.
/// @returns Empty if there is nothing new to acknowledge.
std::optional<append_result> acknowledge(follower& self,
                                         const durable<write_id>& stored);

// -- elections ----------------------------------------------------------------

/// Records that a candidate or pre-candidate asks for our vote. If we have no
/// vote in the newest configuration, and our log is newer, we may have
/// to campaign after all (`may_campaign`). The election is postponed then,
/// since another voter may have the whole log, too.
void on_candidacy(follower& self, const request_vote& msg, time_point now);

/// Whether no leader was heard from for the whole timeout, and we may campaign.
bool election_due(const follower& self, time_point now);

/// The same for a member that may not campaign, and still names a leader.
bool has_lost_leader(const follower& self, time_point now);

/// When to look again whether an election is due. If it is overdue, that is
/// soon: candidates that cannot win may begin one term after the other, and each
/// term begins with this question. It is not at once, since the message that
/// began the term may postpone the election.
time_point next_election_check(const follower& self, time_point now);

/// Whether a leader other than `asking` was heard from within the minimum
/// election timeout (§4.2.3). A member that asks for our vote does not lead any
/// more.
bool leader_is_alive(const follower& self, time_point now, const settings& cfg,
                     server_id asking);

} // namespace caf::raft::core
