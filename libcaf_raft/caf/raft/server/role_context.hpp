#pragma once

#include "caf/raft/core/requests/stages.hpp"
#include "caf/raft/interfaces/actors.hpp"
#include "caf/raft/log.hpp"
#include "caf/raft/settings.hpp"

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <vector>

namespace caf::raft {

/// The arguments of a new role.
struct role_setup {
  settings cfg;
  server_actor server;
  applier_actor applier;
  log_actor log;
  log_reader_actor reader;
  snapshotter_actor snapshotter;
  peer_table peers;
  /// The largest message body that each member accepts, as far as known.
  std::map<server_id, size_t> accepted_bodies;
  logger log_to;
  /// A random number for the election timeout.
  uint64_t draw = 0;
  /// The state of the previous role. The new role moves it out.
  std::shared_ptr<role_handoff> begin_with;
  /// The write that makes the term, and a candidate's vote for itself, durable;
  /// none if the term was entered before.
  write_id term_write;
  /// Whether the leader asked for this candidacy (§3.10).
  bool transfer = false;
};

/// What all roles have in common: they send messages, store writes, vote,
/// release entries to the applier and pass their state to the next role.
class role_context {
public:
  role_context(scheduled_actor* self, const role_setup& setup);

  const settings& cfg() const {
    return cfg_;
  }

  const logger& log() const {
    return log_to_;
  }

  const log_reader_actor& reader() const {
    return reader_;
  }

  const snapshotter_actor& snapshotter() const {
    return snapshotter_;
  }

  core::space_budget& free_space() {
    return free_space_;
  }

  time_point now() const {
    return raft::now(self_);
  }

  /// Sends a message to another member, if it is a peer.
  void send(server_id to, const message& msg) const;

  void send(server_id to, const message& msg, lane by) const;

  void send(server_id to, const wire::frame_ptr& frame,
            lane by = lane::messages) const;

  /// Sends a write to the log actor.
  void store(log_write write);

  template <class T>
  void notify_server(T&& msg) const {
    post(self_, server_, std::forward<T>(msg));
  }

  /// Writes have become durable: frees the space that was reserved for them,
  /// and notes how long that took.
  void note_stored(const log_stored& msg);

  /// A command from a client of this member was appended.
  void note_appended(const appended_command& command, size_t bytes);

  /// Gives the applier the entries that were committed and became durable here
  /// since the last call.
  void release(const core::raft_state& state);

  /// Lets the applier load a snapshot that the log has installed, releases
  /// entries, and compacts the log if possible. Call this after each write that
  /// the log has stored.
  /// @param needed Entries after this index must stay in the log.
  void release_and_compact(core::raft_state& state, index_t needed);

  /// Entries up to this index are covered by a snapshot and will not be
  /// applied.
  void jump_to(index_t index) {
    released_ = std::max(released_, index);
  }

  /// Tells the server if the newest configuration or the newest committed one
  /// has changed since the last call.
  void note_members(const core::raft_state& state);

  void add_peers(const new_peers& msg) {
    peers_ = msg.peers;
  }

  /// Notes the largest message body that a member accepts. Batches become no
  /// larger than that.
  void accepts(server_id id, size_t max_body_size);

  /// Returns the largest message body that a member accepts;
  /// `accepted_body_size` if it has not been connected yet.
  size_t accepted_body(server_id id) const;

  /// Answers `report_role`.
  /// @param value What the role knows. What concerns the log is added.
  void report(ticket id, status value) const;

  /// Answers a request for a vote or a pre-vote (core/follower). A vote is a
  /// promise, so it is sent only once it is durable (§3.8): see `send_votes`.
  /// @returns Whether the sender has got our vote. Never for a pre-vote.
  bool answer(core::raft_state& state, const request_vote& msg,
              bool leader_is_alive);

  /// Sends the votes that have become durable: all writes up to this one are.
  void send_votes(const durable<write_id>& up_to);

  /// Sends the answer to a request of a member, which may be this one.
  void reply(server_id to, message answer) const;

  /// Refuses a request that only a leader can serve.
  void refuse(const message& request) const;

  void refuse(const append_commands& msg) const;

  /// Sets the main timer of the role: `election` or `heartbeat`. Earlier ones
  /// become void.
  void wake_at(time_point when, role_timer timer);

  /// Whether this is the newest main timer, and the tenure goes on.
  bool is_current(role_wake msg) const {
    return msg.generation == generation_ && !over_;
  }

  /// Ends the tenure and sends the state to the server. The role stays until
  /// the server answers with `end_role`, and until then gives back the messages
  /// that it receives.
  void hand_off(core::raft_state&& state, core::role_kind next,
                bool transfer = false, std::shared_ptr<message> unread = {});

  /// Ends the tenure to begin an election: with a pre-vote, unless the settings
  /// disable it (§9.6).
  void campaign(core::raft_state&& state);

  /// Returns a message to the server for the next role. It arrived between
  /// `hand_off` and `end_role`.
  void give_back(message msg) const {
    notify_server(received{std::move(msg)});
  }

  /// The same for a report of the log, which cannot repeat it for the next role
  /// while the disk is stuck.
  void give_back(const log_stored& msg) const {
    notify_server(msg);
  }

  /// Quits: no more messages will arrive.
  void leave() {
    self_->quit();
  }

  /// Returns whether the tenure has ended.
  bool over() const {
    return over_;
  }

private:
  /// A vote that is sent once it is durable.
  struct pending_vote {
    write_id stored_by;
    vote_result answer;
    server_id to;
  };

  scheduled_actor* self_;
  settings cfg_;
  server_actor server_;
  applier_actor applier_;
  log_actor log_;
  log_reader_actor reader_;
  snapshotter_actor snapshotter_;
  peer_table peers_;
  std::map<server_id, size_t> accepted_bodies_;
  logger log_to_;
  group_id group_;
  member_identity me_;
  term_t term_;
  core::space_budget free_space_;
  core::latencies log_times_;
  core::log_wait log_wait_;
  index_t released_;
  /// The server may not know of these yet. The applier has been told of those
  /// before `next_appended_`, and passes them on.
  std::vector<appended_command> appended_;
  size_t next_appended_ = 0;
  size_t appended_bytes_ = 0;
  /// When entries became durable here that are not released yet.
  core::releases durable_;
  /// The last write that was sent to the log.
  write_id last_write_;
  std::deque<pending_vote> votes_;
  /// The configurations that the server was last told.
  placed_configuration newest_;
  placed_configuration committed_;
  uint64_t generation_ = 0;
  bool over_ = false;
};

/// Returns how much space new entries may use: none if the disk counts as full.
/// The remaining space is reserved for entries that were accepted before.
inline size_t usable_space(const disk_space& msg) {
  return msg.problem.empty() ? msg.free_space : 0;
}

/// Returns the part of the status that all roles have in common.
status describe(const core::raft_state& state, role_name role);

} // namespace caf::raft
