#pragma once

#include "caf/raft/core/batch_timing.hpp"
#include "caf/raft/core/catch_up.hpp"
#include "caf/raft/core/progress.hpp"
#include "caf/raft/core/raft_state.hpp"
#include "caf/raft/core/read_queue.hpp"
#include "caf/raft/data/durable.hpp"
#include "caf/raft/data/log_write.hpp"
#include "caf/raft/data/message.hpp"
#include "caf/raft/error.hpp"
#include "caf/raft/settings.hpp"

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace caf::raft::core {

/// The state of one leadership.
struct leader {
  raft_state state;
  /// All other members of the newest configuration, including learners, and the
  /// removed members in `leaving`.
  std::map<server_id, progress> peers;
  /// The entries that were appended since the last `take_write`.
  log_write batch;
  /// Decides when `batch`, entries and reads are sent.
  batch_timing timing;
  /// The index of the no-op that starts this leadership.
  index_t first_own;
  /// The newest heartbeat round. `answered` has the newest one that each member
  /// has answered.
  round_t round;
  std::map<server_id, round_t> answered;
  read_queue reads;
  /// When this leadership began.
  time_point since;

  /// Our disk at the last call of `disk_is_stuck`.
  struct disk_progress {
    index_t durable;
    /// When `durable` last changed, or when everything was last durable.
    time_point since;
    /// How many bytes were waiting for the disk at that time.
    size_t waiting_bytes = 0;
  };

  disk_progress disk;
  /// Until when our disk may be busy with a large write of any group.
  time_point disk_busy_until;

  /// A leadership transfer in progress (§3.10). Nothing is proposed meanwhile.
  struct transfer {
    server_id to;
    time_point deadline;
    bool told = false;
  };

  std::optional<transfer> transfer_in_progress;

  /// A removed member, which gets entries until it knows of its removal.
  struct departing_member {
    incarnation_t incarnation;
    /// The index of the configuration that removes it.
    index_t removed_at;
    time_point since;
  };

  // Used by core/leader_membership:
  std::map<server_id, departing_member> leaving;
  std::map<server_id, catch_up> catching_up;
  /// The incarnations of unformed members that have introduced themselves. Each
  /// is forgotten with the connection to it, and when the named one answers.
  std::map<server_id, incarnation_t> unformed;
  /// Members that answer in another incarnation than the configuration names,
  /// and since when.
  std::map<server_id, std::pair<incarnation_t, time_point>> other_incarnations;
  /// The new addresses that members have announced.
  std::map<server_id, std::string> announced;
};

/// Starts a leadership: probes all members after our last entry, and appends a
/// no-op of the new term (§3.6.2).
leader become_leader(raft_state self, time_point now);

// -- members whose answers count ----------------------------------------------

/// Returns the progress of the sender; null if its answers do not count. It
/// must be a member, or a removed one in `leaving`, in the incarnation that the
/// configuration names.
progress* find_counted(leader& self, const member_identity& from);

/// Whether `has` is true for a quorum (§4.3). It is not called for this member,
/// which counts whenever it is a voter.
bool is_quorum_with_self(const leader& self,
                         const std::function<bool(server_id)>& has);

/// Whether another member was heard from within the election timeout. A member
/// counts as heard when the leader begins to send to it.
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
entry_id propose(leader& self, bytes_view command);

/// Appends the time for the commands that follow, like `propose`.
void append_time(leader& self, wall_time time);

/// Appends an entry, like `propose`.
/// @pre It has the next index and our term.
void append(leader& self, entry new_entry);

/// Whether the entries of `batch` should wait for more, until
/// `timing.commands_due()` at most. Meanwhile `next_append` does not send them.
bool must_delay(leader& self, time_point now);

/// Returns the entries that were appended since the last call, as one write;
/// empty if there are none.
std::optional<log_write> take_write(leader& self);

// -- replication --------------------------------------------------------------

/// The range of entries to send to a follower.
struct append_range {
  entry_id prev;
  /// The range is [first, last). It is empty for a probe without entries.
  index_t first;
  index_t last;
};

/// Decides whether to send an append_entries to `peer` now, and records it as
/// sent. Call it again until the result is empty. If the entries after the
/// follower's log are gone, the result is empty, too, and the follower's
/// progress says `snapshot`.
/// @note If the entries are in memory, the message is within the limits of the
///       settings. Of entries that are only on disk, up to `max_append_entries`
///       are ordered, and the reader limits their size: see `sent_less`.
std::optional<append_range> next_append(leader& self, server_id peer,
                                        time_point now, const settings& cfg);

/// When `next_append` will have more for `peer` even if no answer comes. Empty
/// if no entries wait, or if they have to wait for an answer.
std::optional<time_point> next_append_at(const leader& self, server_id peer,
                                         const settings& cfg);

/// The newest message for `peer` waits until its entries are read from disk.
void delay_send(leader& self, server_id peer);

/// The entries are read, and the message is about to be sent.
/// @returns Whether to send it; false if it was given up meanwhile.
bool sent_after_delay(leader& self, server_id peer, const append_range& range,
                      time_point now);

/// The message carries only the entries before `last`; the others are not in
/// flight. If `last == range.first`, it was not sent at all. Ignored for a
/// probe without entries.
void sent_less(leader& self, server_id peer, const append_range& range,
               index_t last);

/// Processes a follower's answer. Ignored unless `find_counted` finds the
/// sender. A success for an entry beyond our log stops the process.
/// @pre The answer is to this tenure; `check_term` drops all others.
/// @returns Whether the commit index may have changed.
bool on_append_result(leader& self, const append_result& msg, time_point now);

/// Our log has stored all writes up to this one. As our own `match_index` we
/// count only durable entries.
void on_stored(leader& self, const durable<write_id>& stored);

/// Advances the commit index to the last entry that a quorum has stored, if
/// that entry is of our own term (§3.6.2). The other members may be a quorum
/// without our disk. A leader that is not a voter does not count itself
/// (§4.2.2).
/// @returns Whether it changed.
bool update_commit(leader& self);

/// Whether an entry of our own term is committed. Before that, no entry is known
/// to be committed (§3.6.2), and no read index is given out (§6.4).
bool has_committed(const leader& self);

/// Messages to this member were lost, or there is a new connection to it. That
/// may reach another process than the one that has introduced itself.
void on_peer_reset(leader& self, server_id peer);

// -- heartbeats, reads, check-quorum ------------------------------------------

/// Starts a round of heartbeats to all members. It also confirms the waiting
/// reads if `wants_round` is true.
void ask_all(leader& self, time_point now);

/// Starts a round that only confirms reads, and needs no more than a quorum
/// (§6.4).
/// @returns The members to ask: those that answered most recently, just enough
///          for a quorum. All members if too few have answered, or if they are
///          far away, since any of them may answer first.
/// @pre `wants_round`
std::vector<server_id> ask_quorum(leader& self, time_point now);

/// When reads need another round although nobody answers. If it is
/// `timing.ask_all_at()`, use `ask_all`.
std::optional<time_point> next_round_at(const leader& self);

/// Returns the heartbeat of the current round for one member. Its commit index
/// is at most what that member has acknowledged.
heartbeat heartbeat_for(const leader& self, server_id peer);

/// Processes the answer to a heartbeat. Ignored unless `find_counted` finds the
/// sender.
/// @pre The answer is to this tenure and to a round that was started.
/// @returns The reads that this answer confirms.
read_queue::confirmed_reads
on_heartbeat_result(leader& self, const heartbeat_result& msg, time_point now);

/// Whether to start a round for reads now: some wait, an entry of our own term
/// is committed, and the time has come (`batch_timing::may_start_round`).
bool wants_round(const leader& self, time_point now);

/// Removes and returns the reads whose round a quorum has answered. This member
/// counts, so a leader that is a quorum by itself needs no answer.
read_queue::confirmed_reads take_confirmed_reads(leader& self);

/// Returns the commit index, but at most what that member has acknowledged.
index_t commit_for(const leader& self, server_id peer);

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

/// Starts a leadership transfer. Nothing is proposed until it is abandoned.
/// @param to The next leader. None: the voter with the most entries, of those
///           that were heard from within the election timeout.
/// @returns `rejected` if a transfer is in progress, if `to` is this member, a
///          learner or not reachable, or if there is no candidate;
///          `invalid_argument` if `to` is unknown.
result_of<server_id> begin_transfer(leader& self, server_id to, time_point now,
                                    const settings& cfg);

/// Returns the message that lets the next leader campaign, as soon as it has
/// the whole log. Returns it only once.
std::optional<timeout_now> ready_to_transfer(leader& self);

/// Abandons a transfer that took longer than an election timeout.
/// @returns Whether it was abandoned.
bool abandon_transfer(leader& self, time_point now);

/// Whether our disk is stuck: entries wait for it, and it has stored none for
/// an election timeout plus the time that a slow disk (8 MiB/s) needs for them.
/// So one large commit does not count as stuck. Others may commit these
/// entries, but here they are neither applied nor answered (docs/storage.md).
/// Another member should lead then: otherwise the cluster waits for this disk
/// as long as its leader sends heartbeats. Call it at every heartbeat.
bool disk_is_stuck(leader& self, time_point now, const settings& cfg);

/// Our disk begins to write many bytes at once, perhaps for another group.
void on_large_write(leader& self, size_t bytes, time_point now);

} // namespace caf::raft::core
