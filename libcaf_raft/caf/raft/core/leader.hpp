#pragma once

#include "caf/raft/core/batch_timing.hpp"
#include "caf/raft/core/priority.hpp"
#include "caf/raft/core/progress.hpp"
#include "caf/raft/core/raft_state.hpp"
#include "caf/raft/core/read_queue.hpp"
#include "caf/raft/core/snapshot_sender.hpp"
#include "caf/raft/data/log_write.hpp"
#include "caf/raft/data/message.hpp"
#include "caf/raft/error.hpp"
#include "caf/raft/settings.hpp"

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace caf::raft::core {

/// The range of entries to send to a follower.
struct append_range {
  entry_id prev;
  /// The range is [first, last). It is empty for a probe without entries.
  index_t first;
  index_t last;
};

/// All that a leader knows of another member. A new incarnation gets a new
/// record.
struct peer_record {
  server_id id;
  core::progress progress;
  follower_timing timing{};
  /// The newest round of heartbeats that it has answered.
  std::optional<round_t> answered{};
  /// The newest round in which it got a heartbeat.
  round_t asked{};
  /// Until then it helps to elect no other leader, by our clock.
  time_point pledged_until = time_point::min();
  /// The commit index that it was last told.
  index_t told{};
  /// The last entry whose commit its clients wait for; zero if there is none.
  index_t awaited{};

  /// Entries that are being read from the log. They go before all later ones.
  struct pending_read {
    log_read_id id;
    append_range range;
  };

  std::optional<pending_read> reading{};
  /// The snapshot that it is being sent.
  std::optional<snapshot_sender> snapshot{};
  /// Only for a learner that is to be promoted.
  std::optional<catch_up> learns{};
  /// True once people were told that it learns too slowly.
  bool warned = false;

  /// A removed member gets entries until it knows of its removal.
  struct departure {
    incarnation_t incarnation;
    /// The index of the configuration that removes it.
    index_t removed_at;
    time_point since;
  };

  std::optional<departure> leaves{};
  /// Another incarnation than the configuration names, in which it answers, and
  /// since when.
  incarnation_t other{};
  time_point other_since{};
  /// The incarnation that has introduced itself in place of the named one. It is
  /// forgotten with the connection, and when the named one answers.
  incarnation_t unformed{};
  priority_offer offer{};
  /// It has answered that it is asleep, and node heartbeats speak for it.
  bool sleeps = false;
  /// It was asleep when the heartbeats of its node stopped, and has not answered since.
  bool is_silent = false;
  /// Its last answer said that it takes no leadership.
  bool drains = false;
  /// Its last answer said that its disk is full.
  bool is_full = false;
  /// Its last answer did not say `lacks_state`.
  bool has_state = false;
  /// It gets no entries or chunks before this time (`pace_move`).
  time_point paused_until = time_point::min();
};

/// The state of one leadership.
struct leader {
  raft_state state;
  /// When this leadership began.
  time_point since;
  /// The index of the no-op that starts it.
  index_t first_own;
  /// All other members of the newest configuration, including learners, and
  /// removed members that do not know of their removal yet.
  std::map<server_id, peer_record> peers;
  /// The new addresses that members have announced, this one included.
  std::map<server_id, std::string> announced;
  /// The entries that were appended since the last `take_write`.
  log_write batch;
  group_commit_delay batch_delay;
  /// The uncommitted entries from `append_time`. They are no commands: if
  /// `batch_delay` counted them, it would wait for more clients than there are.
  std::vector<index_t> open_times;
  read_queue reads;
  /// The newest round of heartbeats.
  round_t round;
  /// When the last rounds began, the newest one first.
  std::vector<time_point> round_began;
  /// Measures rounds until a quorum has answered.
  rtt_estimator quorum_rtt;
  /// When to ask all members, since the few of `ask_quorum` have not answered;
  /// empty if no read waits for them.
  std::optional<time_point> ask_all_at;

  /// A leadership transfer in progress (§3.10). Nothing is proposed meanwhile.
  struct transfer {
    server_id to;
    time_point deadline;
    bool told = false;
  };

  std::optional<transfer> transfer_in_progress;
  /// A `timeout_now` was sent. It may arrive at any later time, even if the
  /// transfer is abandoned, and the election that it starts ignores all pledges.
  bool has_released_pledges = false;
  /// This node sends node heartbeats, so heartbeats let followers sleep (sleep.hpp).
  bool has_node_heartbeats = false;
  /// As in `joined_members`.
  std::optional<index_t> recorded;
  /// These members store entries, but their programs are too old to apply them.
  std::vector<member_identity> left_behind;
};

/// Starts a leadership: probes all members after our last entry, and appends a
/// no-op of the new term (§3.6.2).
leader become_leader(raft_state self, time_point now);

// -- members whose answers count ----------------------------------------------

/// Returns the record of a member; null if there is none.
const peer_record* find_peer(const leader& self, server_id id);
peer_record* find_peer(leader& self, server_id id);

/// Returns the record of the sender; null if its answers do not count. It must
/// be a member, or a removed one that still gets entries, in the incarnation
/// that the configuration names.
peer_record* find_counted(leader& self, const member_identity& from);

/// Whether `has` is true for a quorum (§4.3). It is not called for this member,
/// which counts whenever it is a voter.
bool is_quorum_with_self(const leader& self,
                         const std::function<bool(server_id)>& has);

/// Whether another member was heard from within the election timeout. A member
/// counts as heard when the leader begins to send to it, and while it sleeps.
bool was_heard(const leader& self, server_id id, time_point now,
               const settings& cfg);

/// Whether this member has answered in this leadership, and was heard from
/// within the election timeout. Always true for the leader itself.
bool is_alive(const leader& self, server_id id, time_point now,
              const settings& cfg);

// -- proposals ----------------------------------------------------------------

/// Appends a command. `take_write` returns it for the disk, `next_append` for the
/// followers; call them at the end of the turn, or later if `must_delay` says so.
/// @pre No transfer is in progress.
entry_id propose(leader& self, bytes_view command,
                 entry_kind kind = entry_kind::command);

/// Appends the time for the commands that follow, like `propose`.
void append_time(leader& self, wall_time time);

/// Appends an entry, like `propose`.
/// @pre It has the next index and our term.
void append(leader& self, entry new_entry);

/// Whether the entries of `batch` should wait for more, until
/// `batch_delay.ends_at()` at most. Meanwhile `next_append` does not send them.
bool must_delay(leader& self, time_point now);

/// Returns the entries that were appended since the last call, as one write;
/// empty if there are none.
std::optional<log_write> take_write(leader& self);

// -- replication --------------------------------------------------------------

/// Decides whether to send an append_entries to a member now, and records it as
/// sent. Call it again until the result is empty. If the entries after the
/// follower's log are gone, the result is empty, too, and the follower's
/// progress says `snapshot`.
/// @note If the entries are in memory, the message is within the limits of the
///       settings. Of entries that are only on disk, up to `max_append_entries`
///       are ordered, and the reader limits their size: see `progress`.
std::optional<append_range> next_append(leader& self, peer_record& peer,
                                        time_point now, const settings& cfg);

/// When `next_append` will have more for a member even if no answer comes. Empty
/// if no entries wait, or if they have to wait for an answer.
std::optional<time_point> next_append_at(const leader& self,
                                         const peer_record& peer,
                                         const settings& cfg);

/// Processes a follower's answer. Ignored unless `find_counted` finds the
/// sender. A success for an entry beyond our log stops the process.
/// @pre The answer is to this tenure; `check_term` drops all others.
/// @returns Whether the commit index may have changed.
bool on_append_result(leader& self, const append_result& msg, time_point now);

/// Advances the commit index to the last entry that a quorum has stored, if
/// that entry is of our own term (§3.6.2). The other members may be a quorum
/// without our disk. The leader counts itself for its durable entries, and only
/// if it is a voter (§4.2.2).
/// @returns Whether it changed.
bool update_commit(leader& self);

/// Whether an entry of our own term is committed. Before that, no entry is known
/// to be committed (§3.6.2), and no read index is given out (§6.4).
bool has_committed(const leader& self);

/// Messages to this member were lost, or there is a new connection to it. That
/// may reach another process than the one that has introduced itself.
void on_peer_reset(peer_record& peer);

// -- heartbeats, reads, check-quorum ------------------------------------------

/// Starts a round of heartbeats to all members. It also confirms the waiting
/// reads if `wants_round` is true.
void ask_all(leader& self, time_point now);

/// Starts a round that only confirms reads, and needs no more than a quorum
/// (§6.4).
/// @returns The members to ask: those that answered most recently, just enough
///          for a quorum. All members if too few have answered, or if they are
///          far away, since any of them may answer first. A member that lags
///          behind the quorum gets only some of the rounds.
/// @pre `wants_round`
std::vector<server_id> ask_quorum(leader& self, time_point now);

/// When reads need another round although nobody answers. If it is
/// `ask_all_at`, use `ask_all`.
std::optional<time_point> next_round_at(const leader& self);

/// Returns the heartbeat of the current round for one member. Its commit index
/// is at most what that member has acknowledged.
heartbeat heartbeat_for(const leader& self, const peer_record& to);

/// A member has answered. If it does so in another incarnation than the
/// configuration names for an election timeout, it has lost its directory, and
/// another group of its node has readmitted it. This group has to do the same.
/// An answer of the named incarnation shows that the directory is not lost.
void on_incarnation(leader& self, const member_identity& from, time_point now,
                    const settings& cfg);

/// Processes the answer to a heartbeat. Ignored unless `find_counted` finds the
/// sender.
/// @pre The answer is to this tenure and to a round that was started.
/// @returns The reads that this answer confirms.
read_queue::confirmed_reads
on_heartbeat_result(leader& self, const heartbeat_result& msg, time_point now);

/// Whether to start a round for reads now: some wait, an entry of our own term
/// is committed, and the previous round is answered or its pause is over.
bool wants_round(const leader& self, time_point now);

/// Removes and returns the reads whose round a quorum has answered. This member
/// counts, so a leader that is a quorum by itself needs no answer.
read_queue::confirmed_reads take_confirmed_reads(leader& self);

/// Returns until when no other leader can be elected (read_lease.hpp), and the
/// commit index is a read index; `time_point::min()` if there is no lease.
time_point lease_end(const leader& self);

/// Returns the commit index, but at most what that member has acknowledged.
index_t commit_for(const leader& self, const peer_record& peer);

/// Whether a quorum was heard from within the election timeout (§6.2). The
/// leader counts itself if it is a voter. Always true in the first election
/// timeout of a leadership.
bool has_quorum(const leader& self, time_point now, const settings& cfg);

/// Asks followers which entries they have, if they have not answered messages
/// for an election timeout although these have arrived (`progress::stalled`).
void ask_stalled(leader& self, time_point now, const settings& cfg);

/// Whether the other members that were heard from within the election timeout
/// are a quorum without us.
bool others_are_quorum(const leader& self, time_point now, const settings& cfg);

// -- transfer (§3.10) ---------------------------------------------------------

/// Returns whether a voter whose disk is not full could take over.
bool has_successor_with_room(const leader& self, time_point now,
                             const settings& cfg);

/// Starts a leadership transfer. Nothing is proposed until it is abandoned.
/// @param to The next leader. None: the voter with room on its disk, the most
///           entries and the highest priority, in this order, of those heard from within the election timeout.
/// @returns `rejected` if a transfer is in progress, if `to` is this member, a
///          learner, not reachable or draining, or if there is no candidate;
///          `invalid_argument` if `to` is unknown.
result_of<server_id> begin_transfer(leader& self, server_id to, time_point now,
                                    const settings& cfg);

/// Returns the message that lets the next leader campaign, as soon as it has
/// the whole log. Returns it only once.
std::optional<timeout_now> ready_to_transfer(leader& self);

/// Abandons a transfer that took longer than an election timeout.
/// @returns Whether it was abandoned.
bool abandon_transfer(leader& self, time_point now);

} // namespace caf::raft::core
