#include "caf/raft/server/server_actor.hpp"

#include <memory>
#include <utility>
#include <vector>

// From one role to the next, and which member leads.

namespace caf::raft {

namespace {

core::log_tail tail_of(storage::recovered_log&& log, configuration_ptr initial,
                       size_t max_recent_bytes) {
  core::log_tail::contents xs;
  xs.base = log.base;
  xs.base_configuration = log.base_configuration ? log.base_configuration
                                                 : std::move(initial);
  xs.base_configuration_index = log.base_configuration_index;
  xs.term_starts = std::move(log.term_starts);
  xs.last_index = log.last_index;
  xs.configurations = std::move(log.configurations);
  xs.recent = std::move(log.recent);
  xs.max_recent_bytes = max_recent_bytes;
  return core::log_tail{std::move(xs)};
}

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
  auto& state = first->state;
  state.group = env_.group;
  state.me = env_.me;
  state.term = log_->state.term;
  state.voted_for = log_->state.voted_for;
  state.commit_index = log_->base.index;
  first->released = log_->base.index;
  first->writes.reported(usable_space(disk_));
  state.log = tail_of(std::move(*log_), initial_, env_.cfg.recent_log_bytes);
  log_ = storage::recovered_log{};
  stored_term_ = state.term;
  if (!begin_with_snapshot(*first))
    return;
  commit_index_ = state.commit_index;
  first->newest = state.log.newest_configuration();
  first->committed = state.log.configuration_at(state.commit_index);
  on(members_known{first->newest, first->committed, {}});
  if (is_alone(state))
    start_role({first, core::role_kind::candidate, state.term + 1, false});
  else
    start_role({first, core::role_kind::follower, state.term, false});
}

void server_state::start_role(next_tenure next) {
  shutdown_.tenure_begins();
  roles_.start(std::move(next), snapshots_.newest(), others_, rng_());
  // Repeat what earlier roles were told, then deliver what has arrived between
  // two roles.
  tell_role_of_snapshot();
  roles_.tell(disk_);
  for (auto id : reports_.unanswered())
    roles_.tell(report_role{ticket{id.value}});
  if (!env_.address.empty())
    roles_.tell(member_seen{env_.me, env_.address, false});
}

void server_state::on(const role_ended& msg) {
  if (!roles_.is_present(msg.tenure))
    return;
  auto next = roles_.ended(msg);
  // Everything that the role has not answered by now was not appended, except
  // for the commands that it names here.
  checks_.refuse_all();
  clients_.appended_here(msg.appended);
  clients_.requests().role_ended();
  membership_.role_ended();
  start_role(std::move(next));
  reports_.publish(event(group_event::kind_t::role));
  leader_changed();
  while (auto held = roles_.take_held())
    on_peer_message(*held);
}

// -- the leader ---------------------------------------------------------------

void server_state::on(const leader_known& msg) {
  auto& leader = roles_.leader();
  if (!roles_.is_present(msg.tenure) || leader.id() == msg.leader)
    return;
  leader.found(msg.leader,
               msg.leader == env_.me.id || others_.is_connected(msg.leader),
               now(self_));
  // After a failed pre-vote, the same leader is found again.
  if (std::exchange(led_term_, roles_.term()) != roles_.term())
    ++leader_changes_;
  env_.log_to.info("member " + to_string(msg.leader) + " leads term "
                   + to_string(roles_.term()));
  if (env_.list_problem && msg.leader == env_.me.id)
    if (auto problem = env_.list_problem(*newest_); !problem.empty())
      env_.log_to.warning(problem);
  leader_changed();
}

void server_state::leader_changed() {
  if (auto leader = roles_.leader().id()) {
    votes_.clear();
    auto is_here = leader == env_.me.id;
    if (is_here && shutdown_.is_under_way())
      transfer_before_stop();
    clients_.requests().leader_known();
    leadership_.leader_is(leader, env_.me.id);
    if (is_here)
      tell_all_removed();
  }
  reports_.publish(event(group_event::kind_t::leader));
  continue_stop();
  forward_soon();
}

void server_state::on(const ask_is_leader& msg) {
  leadership_.add(msg, deadline_of(msg.time_left));
  arm();
  if (auto leader = roles_.leader().id())
    leadership_.leader_is(leader, env_.me.id);
}

void server_state::on(const confirm_leadership& msg) {
  if (roles_.leads() && !roles_.is_ending())
    roles_.tell(read_index{env_.me, roles_.term(),
                           checks_.add(msg, clients_.requests().next_id())});
  else
    checks_.refuse(msg);
}

void server_state::on(const transfer_leadership& msg) {
  if (removed_at_)
    return refuse_as_removed(msg);
  leadership_.add(msg, deadline_of(msg.time_left));
  arm();
  if (auto leader = roles_.leader().id(); leader && msg.to == leader)
    leadership_.leader_is(leader, env_.me.id);
  forward_transfers(route_to_leader());
}

/// Transfers wait until there is a route to a leader.
void server_state::forward_transfers(const leader_route& route) {
  if (!route)
    return;
  for (auto& x : leadership_.take_waiting()) {
    request_transfer request{env_.me, route.term, x.id, x.to};
    if (route.role)
      roles_.tell(request);
    else
      others_.send(route.leader, request);
  }
}

void server_state::transfer_answered(const transfer_result& msg) {
  if (msg.text.empty())
    leadership_.settled(msg.id, msg.code, msg.to, roles_.leader().id());
  else
    leadership_.refuse(msg.id, {msg.code, msg.text});
  // This transfer was for the shutdown, which need not wait for one if no other
  // member can take over.
  if (!msg.id && msg.code != errc::none && roles_.leads()
      && shutdown_.is_under_way()) {
    shutdown_.nobody_takes_over();
    continue_stop();
  }
}

} // namespace caf::raft
