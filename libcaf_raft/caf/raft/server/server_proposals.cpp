#include "caf/raft/server/server_actor.hpp"

#include <utility>

// The operations that a leader proposes by itself (core/requests/own_proposals).
// They are no open requests: they are never forwarded, wait behind no client, and
// delay no shutdown.

namespace caf::raft {

bool server_state::may_propose() const {
  return roles_.leads() && !roles_.is_ending() && !shutdown_;
}

bool server_state::cannot_apply() const {
  return !versions_.problem().empty() || machine_watch_.is_stuck();
}

/// Begins a round if there is a reason for one.
void server_state::propose_if_needed() {
  if (!may_propose())
    return;
  if (cannot_apply())
    return hand_over();
  if (versions_.running() < env_.versions.newest
      && own_.may_begin(now_, applied_index_))
    if (auto next = versions_.next_switch(*newest_))
      propose_own({encode_operation({*next})});
  if (!next_due_ || now_ < look_at_clock_
      || versions_.running() < env_.versions.oldest
      || !own_.may_begin(now_, applied_index_))
    return;
  if (auto wall = wall_now(env_.cfg); *next_due_ > wall) {
    // The wall clock may be set meanwhile. A node that sends node heartbeats reports that.
    timespan pause = node_heartbeats_ ? std::chrono::minutes(1)
                                      : env_.cfg.election_timeout / 2;
    look_at_clock_ = now_ + std::min(*next_due_ - wall, pause);
  } else {
    own_.is_open = true;
    post(self_, applier_, collect_due{wall, env_.cfg.max_command_bytes});
  }
}

/// The rule of each operation must check again that it is needed: another leader
/// may have proposed it, too.
void server_state::propose_own(std::vector<bytes> operations) {
  if (operations.empty() || !may_propose())
    return own_.give_up(now_ + env_.cfg.heartbeat_interval);
  append_commands round{.origin = env_.me.id, .commands = {}, .is_own = true};
  for (auto& x : operations)
    round.commands.push_back(
      {.id = {}, .command = std::move(x), .is_operation = true});
  own_.is_open = true;
  roles_.tell(std::move(round));
}

/// For a leader that cannot follow the group. Such a member still campaigns, since
/// it may be the only one with all entries.
void server_state::hand_over() {
  if (now_ < next_handover_)
    return;
  // In place of a stuck member any other will do, so the leader chooses.
  auto is_stuck = machine_watch_.is_stuck();
  auto successors = is_stuck ? std::vector{server_id{}}
                             : versions_.successors(*newest_);
  if (successors.empty())
    return;
  constexpr request_id no_client{UINT64_MAX};
  roles_.tell(request_transfer{env_.me, roles_.term(), no_client,
                               successors[draw() % successors.size()]});
  // Most likely, all members of a halted group are halted. The others may be stuck, too.
  auto pause = versions_.is_halted() ? 30 : is_stuck ? 10 : 2;
  next_handover_ = now_ + pause * env_.cfg.election_timeout;
}

time_point server_state::next_proposal_at() const {
  auto result = std::max(own_.pause_end,
                         next_due_ ? look_at_clock_ : time_point{});
  if (cannot_apply())
    result = next_handover_;
  return result > now_ && may_propose() ? result : time_point::max();
}

/// Keeps a courier exactly while this member leads, and a new one for each term.
void server_state::run_courier() {
  if (courier_ && (!may_propose() || courier_->term() != roles_.term()))
    courier_ = nullptr;
  if (courier_)
    courier_->turn_ends();
  else if (may_propose())
    courier_ = std::make_unique<courier>(self_, env_, applier_, roles_.term(),
                                         now_);
}

// -- timers, and the ends of sessions -----------------------------------------

void server_state::note_due(std::optional<wall_time> next) {
  if (next && (!next_due_ || *next < *next_due_))
    look_at_clock_ = now_;
  next_due_ = next;
}

void server_state::on(due_operations& msg) {
  // A timer that was cancelled meanwhile is no reason for a pause.
  if (msg.operations.empty() && (!next_due_ || *next_due_ > msg.until))
    own_.give_up(now_);
  else
    propose_own(std::move(msg.operations));
}

} // namespace caf::raft
