#pragma once

#include "caf/raft/core/messages.hpp"
#include "caf/raft/core/read_lease.hpp"
#include "caf/raft/core/requests/stages.hpp"
#include "caf/raft/server/server_setup.hpp"

#include <atomic>
#include <concepts>
#include <list>
#include <memory>
#include <set>
#include <utility>
#include <vector>

namespace caf::raft {

/// The lease of a leader's role, as its server sees it. It is shared, since
/// messages would cost one for each read or each commit. The role changes it
/// before it tells any other member of a commit, a configuration or a transfer.
struct shared_lease {
  std::atomic<time_point> until{time_point::min()};
  std::atomic<index_t> commit{index_t{}};

  /// Read the clock first: then the result is no older than that time.
  core::read_lease get() const {
    return {until, commit};
  }
};

/// The arguments of a new role.
struct role_setup {
  server_setup_ptr env;
  server_actor server;
  applier_actor applier;
  peer_table peers;
  /// The nodes to which there is a connection. Only a leader keeps it up to date.
  std::set<server_id> connected;
  logger say;
  core::role_kind kind = core::role_kind::follower;
  /// A random number for the election timeout.
  uint64_t draw = 0;
  /// Set while this tenure counts as one of `server_setup::elections`. A leader does
  /// until it commits, for an election timeout at most.
  std::shared_ptr<running_election> election;
  /// The state of the previous role. Only the new role uses it from now on.
  std::shared_ptr<role_handoff> handoff;
  /// The write that makes the term, and a candidate's vote for itself, durable;
  /// none if the term was entered before.
  write_id term_write;
  /// Whether a leader asked for this candidacy, or for the one that has made
  /// this leader (§3.10).
  bool transfer = false;
  /// Only a leader changes it. Null if leases are disabled.
  std::shared_ptr<shared_lease> lease;
  machine_progress_ptr progress = std::make_shared<machine_progress>();
};

/// Spawns the role of `setup.kind`.
role_actor spawn_role(actor_system& sys, const role_setup& setup);

role_actor spawn_follower(actor_system& sys, const role_setup& setup);
role_actor spawn_candidate(actor_system& sys, const role_setup& setup);
role_actor spawn_leader(actor_system& sys, const role_setup& setup);

/// The messages that show that their sender leads our term.
template <class T>
concept from_leader
  = core::one_of<T, append_entries, heartbeat, commit_notice, install_snapshot>;

/// The requests that only a leader can serve, apart from commands.
template <class T>
concept for_leader
  = core::one_of<T, read_index, request_transfer, request_change>;

/// The common part of all roles: they send messages, store writes, vote, release
/// entries to the applier and pass their state to the next role. The handlers
/// here apply unless a role has its own.
class role_context {
public:
  using handle = role_actor;

  role_context(scheduled_actor* self, role_setup setup);

  virtual ~role_context() = default;

  void on(const append_commands& msg) const;
  void on(const log_stored& msg);
  void on(const snapshot_stored& msg);
  void on(const disk_space& msg);
  void on(const new_peers& msg);
  void on(const report_role& msg);
  void on(end_role);

  template <for_leader T>
  void on(const T& msg) const {
    refuse(msg);
  }

  /// Ignores answers to an earlier tenure, and news for another kind of role.
  template <core::one_of<vote_result, append_result, heartbeat_result,
                         install_result, log_read, chunk_read, chunk_received,
                         commit_known, await_commit, member_seen, peer_changed,
                         node_heartbeat_changed, node_heartbeats,
                         members_recorded, members_left_behind>
              T>
  void on(const T&) const {
    // nop
  }

protected:
  virtual core::raft_state& state() = 0;

  /// Adds to the status what only this kind of role knows.
  virtual void describe(status& result) const = 0;

  /// Returns the index after which entries must stay in the log.
  virtual index_t needed_by_followers() {
    return state().log.last_index();
  }

  /// Takes the state of the previous role. Call it once.
  core::raft_state take_state() const {
    return std::move(*std::exchange(setup_.handoff->state, nullptr));
  }

  const settings& cfg() const {
    return env_.cfg;
  }

  time_point now() const {
    return raft::now(self_);
  }

  core::disk_writes& writes() const {
    return setup_.handoff->writes;
  }

  // -- messages ---------------------------------------------------------------

  /// Sends a message to another member, if it is a peer.
  void send(server_id to, const message& msg) const;

  void send(server_id to, send_frame msg) const;

  template <class T>
  void notify_server(T&& msg) const {
    post(self_, setup_.server, std::forward<T>(msg));
  }

  /// Sends the answer to a request of a member, which may be this one.
  void reply(server_id to, message answer) const;

  /// Refuses a request that only a leader can serve.
  void refuse(const message& request) const;

  /// Answers a request for a vote or a pre-vote (core/follower). A vote is a
  /// promise, so it is sent only once it is durable (§3.8).
  /// @returns Whether the sender has got our vote. Never for a pre-vote.
  bool vote(const request_vote& msg, bool leader_is_alive);

  // -- the log ----------------------------------------------------------------

  /// Sends a write to the log actor.
  void store(log_write write);

  /// A command from a client of this member was appended.
  void note_appended(const appended_command& command, size_t bytes);

  /// Tells the server if the newest configuration or the newest committed one
  /// has changed since the last call.
  void note_members(const core::raft_state& state);

  /// Gives the applier a snapshot that the log has installed, and the entries
  /// that were committed and became durable here since the last call.
  void release();

  /// Removes entries that a snapshot covers, if `may_compact_`.
  void compact();

  // -- the end of the tenure --------------------------------------------------

  /// Ends the tenure and sends the state to the server. The role stays until
  /// the server answers with `end_role`.
  /// @param ending The next role, and what else the server must know.
  void hand_off(role_ended ending);

  void set_election_timer(time_point due, timespan postponed = {}) const {
    due += env_.limit.until_turn(now());
    wake_at(self_, due, role_wake{role_timer::election, due, postponed});
  }

  /// Sets an election timer again if the `election_limit` says so.
  /// @returns Whether it did.
  bool postpones(const role_wake& msg) const;

  /// Ends the tenure to begin an election: with a pre-vote, unless the settings
  /// disable it (§9.6).
  void campaign();

  /// Ends the tenure to begin the election that the leader asks for (§3.10).
  void take_over();

  bool over() const {
    return setup_.handoff == nullptr;
  }

  /// Refuses requests, and returns to the server what the next role needs.
  template <class T>
  void after_end(const T& msg) const {
    if constexpr (for_leader<T> || std::same_as<T, append_commands>)
      on(msg);
    else if constexpr (from_leader<
                         T> || core::one_of<T, request_vote, timeout_now>)
      notify_server(received{msg});
    // The log cannot repeat its report while the disk is stuck.
    else if constexpr (std::same_as<T, log_stored>)
      notify_server(msg);
    else if constexpr (std::same_as<T, end_role>)
      self_->quit();
  }

  scheduled_actor* self_;
  role_setup setup_;
  const server_setup& env_ = *setup_.env;
  /// Set by events that may let the log become shorter.
  bool may_compact_ = false;
  bool disk_is_full_ = false;

private:
  /// A vote that is sent once it is durable.
  struct pending_vote {
    write_id stored_by;
    vote_result answer;
    server_id to;
  };

  /// Needed after the state has gone to the next role.
  term_t term_;
  /// The server may not know of these yet. The applier has been told of those
  /// before `next_appended_`, and passes them on.
  std::vector<appended_command> appended_;
  size_t next_appended_ = 0;
  size_t appended_bytes_ = 0;
  /// The log needs the space of the entries that are kept for followers.
  bool is_short_of_space_ = false;
  /// The entries up to this one have to leave the log.
  index_t damaged_up_to_;
  /// When entries became durable here that are not released yet.
  core::releases durable_;

  /// Since when durable entries have waited for their commit, all at this commit index.
  struct waiting_commit {
    index_t commit_index;
    time_point since;
  };

  std::optional<waiting_commit> waiting_commit_;
  std::list<pending_vote> votes_;
};

/// The one way into a role: `Role::on` handles the message, and
/// `Role::turn_ends` acts on what it has changed.
template <class Role>
class role : public role_context {
public:
  using role_context::role_context;

  template <class T>
  void take(const T& msg) {
    if (over())
      return after_end(msg);
    if constexpr (std::same_as<T, role_wake>)
      if (postpones(msg))
        return;
    auto& self = static_cast<Role&>(*this);
    self.on(msg);
    if (!over())
      self.turn_ends();
  }
};

/// Returns how much space new entries may use. If the disk counts as full, the rest
/// is for entries that were accepted before, and for those that free space. A
/// follower can take these only after the others, so it takes all that fit.
inline size_t usable_space(const disk_space& msg, const settings& cfg) {
  if (msg.problem.empty())
    return msg.free_space;
  return cfg.frees_space ? msg.last_reserve : 0;
}

} // namespace caf::raft
