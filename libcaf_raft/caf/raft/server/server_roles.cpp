#include "caf/raft/server/server_actor.hpp"

#include "caf/raft/core/quorum.hpp"

#include <utility>

// From one role to the next, and which member leads.

namespace caf::raft {

namespace {

/// Returns whether this member is the only voter. It then campaigns without
/// waiting for a leader.
bool is_alone(const core::raft_state& state) {
  return state.members().voters == std::vector{state.me.id}
         && state.members().outgoing.empty() && core::may_campaign(state);
}

} // namespace

// -- tenures ------------------------------------------------------------------

void server_state::begin() {
  if (roles_.is_running() || !log_ || !initial_ || !snapshots_.is_recovered())
    return;
  waiting_for_.clear();
  auto first = std::make_shared<role_handoff>();
  auto& state = *first->state;
  state.group = env_.group;
  state.me = env_.me;
  state.term = log_->state.term;
  state.voted_for = log_->state.voted_for;
  state.commit_index = log_->base.index;
  // One member begins, when the others have had time to start.
  if (auto& xs = initial_->voters;
      env_.catalog && !state.term
      && xs[env_.group.value % xs.size()] == env_.me.id)
    state.election_due = now_ + env_.cfg.heartbeat_interval;
  first->released = log_->base.index;
  first->writes.reported(usable_space(disk_space_, env_.cfg));
  if (!log_->base_configuration)
    log_->base_configuration = initial_;
  state.log = core::log_tail{{std::move(*log_), env_.cfg.recent_log_bytes}};
  log_ = storage::recovered_log{};
  stored_term_ = state.term;
  if (!snapshots_.begin(*first, cluster_, subscriptions_))
    return;
  commit_index_ = state.commit_index;
  first->newest = state.log.newest_configuration();
  first->committed = state.log.configuration_at(state.commit_index);
  on(members_known{first->newest, first->committed, {}});
  // A snapshot may have reached the disk before the term of its sender.
  auto term = std::max(state.term, state.log.last().term);
  if (is_alone(state))
    start_role({first, core::role_kind::candidate, term + 1});
  else
    start_role({first, core::role_kind::follower, term});
}

bool server_state::reaches_quorum() const {
  auto is_near = [this](server_id id) {
    return id == env_.me.id || others_.is_connected(id);
  };
  return newest_ != nullptr && core::is_quorum(*newest_, is_near);
}

/// Returns this member's priority if it could be elected and serve clients at
/// once, and zero otherwise. The leader itself judges its log.
uint8_t server_state::offered_priority(index_t commit) {
  if (env_.cfg.priority == 0)
    return 0;
  auto is_fit = machine_pace_.keeps_up(applied_index_, commit, now_, env_.cfg)
                && !machine_watch_.is_stuck() && !shutdown_
                && disk_space_.problem.empty() && reaches_quorum();
  return is_fit ? static_cast<uint8_t>(env_.cfg.priority) : 0;
}

/// A member that has a priority and cannot offer it yet stays awake, since it offers
/// that in the answers to heartbeats. So does one whose disk is full, that cannot
/// follow the group, or that could not be elected, which keeps leaderships away from it (`core::succession_of`).
bool server_state::may_sleep(const heartbeat& msg) const {
  auto is_voter = newest_ != nullptr && core::is_voter(*newest_, env_.me.id);
  return msg.sleeps && others_.has_node_heartbeats(msg.from)
         && msg.own_priority == env_.cfg.priority && disk_space_.problem.empty()
         && !cannot_apply() && (!is_voter || reaches_quorum());
}

void server_state::start_role(next_tenure next) {
  if (shutdown_)
    shutdown_->tenure_begins();
  own_ = {};
  env_.without_leader->set(env_.group, true);
  roles_.start(std::move(next), snapshots_.newest(), others_, draw());
  // Repeat what earlier roles were told, then deliver what has arrived between
  // two roles.
  snapshots_.tell_role();
  roles_.tell(disk_space_);
  if (node_heartbeats_)
    roles_.tell(*node_heartbeats_);
  if (joined_.recorded)
    roles_.tell(members_recorded{*joined_.recorded});
  left_behind_.clear();
  note_left_behind();
  for (auto& [id, unused] : questions_)
    roles_.tell(report_role{id});
  if (!env_.address.empty())
    roles_.tell(member_seen{env_.me, env_.address});
}

void server_state::on(const role_ended& msg) {
  if (!roles_.is_present(msg.tenure))
    return;
  if (roles_.leads() || roles_.leader().sleeps_under())
    lag_.was_level(now_);
  auto next = roles_.ended(msg);
  // Everything that the role has not answered by now was not appended, except
  // for the commands that it names here.
  note_appended(msg.appended);
  open_.role_ended();
  forwarded_.refuse_all();
  start_role(std::move(next));
  subscribers_.publish(event(group_event::kind_t::role));
  subscribers_.publish(event(group_event::kind_t::leader));
  for (auto& x : roles_.take_held())
    if (!roles_.hold(x))
      on_peer_message(x);
}

// -- the leader ---------------------------------------------------------------

void server_state::on(const leader_known& msg) {
  auto& leader = roles_.leader();
  if (!roles_.is_present(msg.tenure) || leader.id() == msg.leader)
    return;
  auto is_here = msg.leader == env_.me.id;
  leader.found(msg.leader, is_here || others_.is_connected(msg.leader), now_);
  env_.without_leader->set(env_.group, false);
  // After a failed pre-vote, the same leader is found again.
  if (std::exchange(led_term_, roles_.term()) != roles_.term())
    ++leader_changes_;
  env_.say.info("member " + to_string(msg.leader) + " leads term "
                + to_string(roles_.term()));
  if (is_here && env_.list_problem)
    if (auto problem = env_.list_problem(*newest_); !problem.empty())
      env_.say.warning(problem);
  votes_.clear();
  versions_.elected(now_);
  if (is_here && shutdown_)
    shutdown_->transfer_leadership();
  open_.leader_is({msg.leader, roles_.term()});
  if (is_here)
    tell_all_removed();
  subscribers_.publish(event(group_event::kind_t::leader));
}

} // namespace caf::raft
