#include "caf/raft/server/server_actor.hpp"

#include <utility>

// The status of a server, pages of its log, and its events.

namespace caf::raft {

// -- status and log -----------------------------------------------------------

void server_state::on(const get_status& msg) {
  if (!msg.connections)
    return ask_for_report(reports_.ask(msg));
  connections_receiver me = actor_cast<server_actor>(self_);
  post(self_, env_.node, report_connections{msg, me});
}

void server_state::on(connections_reported& msg) {
  for (auto& x : msg.connections)
    if (auto text = type_conflict_with(x.id); x.connected && !text.empty()) {
      x.connected = false;
      x.problem = text;
    }
  ask_for_report(reports_.ask(msg.question, std::move(msg.connections)));
}

void server_state::on(const get_log& msg) {
  ask_for_report(reports_.ask(msg));
}

void server_state::ask_for_report(request_id id) {
  if (roles_.is_running())
    roles_.tell(report_role{id});
  else if (log_)
    report(id, status_without_role());
  else
    held_reports_.push_back(id);
}

void server_state::on(const role_report& msg) {
  auto value = msg.value;
  add_own_part(value);
  value.applied_index = std::min(applied_index_, value.commit_index);
  value.snapshot_index = std::min(value.snapshot_index, value.applied_index);
  // Those of clients come first.
  auto of_log = std::exchange(value.stages, clients_.stages());
  value.stages.insert(value.stages.end(), of_log.begin(), of_log.end());
  if (loading_)
    value.waiting_for = "the snapshot is being loaded";
  // A crash may forget terms that are not durable yet, but the reported term
  // must never decrease.
  if (value.term != stored_term_) {
    value.term = stored_term_;
    value.leader = server_id{};
    value.role = role_name::follower;
    value.peers.clear();
    value.leader_uptime.reset();
  }
  if (value.leader && value.leader != env_.me.id)
    value.symptoms.is_leader_unreachable
      = roles_.leader().is_unreachable(now(self_), env_.cfg.election_timeout);
  if (value.waiting_for.empty() && lacks_group_state(value))
    value.waiting_for = "the state of the group has not arrived yet";
  for (auto id : others_.connected())
    if (!value.leader && value.waiting_for.empty())
      value.waiting_for = type_conflict_with(id);
  report(msg.id, value);
}

/// @returns Empty if the member is not ignored.
std::string server_state::type_conflict_with(server_id id) const {
  for (auto& [member, text] : type_conflicts_)
    if (member.id == id)
      return text;
  return {};
}

/// Returns whether only the entries or the snapshot of the leader are missing.
/// Without a leader, other problems matter more.
bool server_state::lacks_group_state(const status& value) const {
  auto is_admitted = admitted_at_ && applied_index_ >= *admitted_at_;
  return value.leader && value.leader != env_.me.id
         && (!value.last_index || !is_admitted);
}

status server_state::status_without_role() const {
  status result;
  result.group = env_.group;
  result.id = env_.me.id;
  result.incarnation = env_.me.incarnation;
  add_own_part(result);
  if (log_) {
    result.term = log_->state.term;
    result.first_index = log_->base.index + 1;
    result.last_index = log_->last_index;
  }
  if (removed_at_) {
    result.commit_index = commit_index_;
    result.applied_index = std::min(applied_index_, commit_index_);
  }
  result.waiting_for = waiting_for_;
  result.stages = clients_.stages();
  return result;
}

/// Adds what only the server knows, and no role.
void server_state::add_own_part(status& to) const {
  to.cluster = cluster_;
  to.types = env_.types;
  to.version = to_string(this_release);
  to.trouble = disk_.problem;
  to.log_free_bytes = disk_.free_space;
  to.leader_changes = leader_changes_;
  to.open_requests = clients_.requests().size();
  to.open_bytes = clients_.requests().size_in_bytes();
  to.snapshot = snapshots_.describe(now(self_));
  if (env_.certificate)
    to.certificate = env_.certificate();
  if (env_.list_problem && to.role == role_name::leader)
    to.symptoms.list_problem = env_.list_problem(*to.members.value);
  add_symptoms(to.symptoms);
}

void server_state::add_symptoms(symptoms& to) const {
  auto time = now(self_);
  to.election_timeout = env_.cfg.election_timeout;
  to.is_removed = removed_at_.has_value();
  to.is_loading = loading_;
  to.votes = votes_.describe(time);
  if (auto oldest = clients_.requests().oldest())
    to.oldest_request = time - *oldest;
  to.query_runs = clients_.requests().busy_for(time);
  to.takes_snapshot = snapshots_.is_under_way();
  to.snapshot_problem = snapshots_.problem();
}

void server_state::report(request_id id, const status& value) {
  auto* page = reports_.page(id, value);
  if (page == nullptr) {
    reports_.answer(id, value);
  } else if (page->first == page->last) {
    reports_.answer_page(id, log_read{id, page->first, entries{}});
  } else {
    log_read_receiver me = actor_cast<server_actor>(self_);
    post(self_, env_.reader,
         read_log{id, env_.group, page->first, page->last, 4 << 20, me});
  }
}

void server_state::on(const log_read& msg) {
  subscriptions_.take(msg);
  reports_.answer_page(msg.id, msg);
}

// -- events -------------------------------------------------------------------

void server_state::on(const subscribe& msg) {
  reports_.add(msg, event(group_event::kind_t::role));
}

group_event server_state::event(group_event::kind_t kind) const {
  auto is = [this](core::role_kind x) { return roles_.kind() == x; };
  auto role = is(core::role_kind::leader)          ? role_name::leader
              : is(core::role_kind::candidate)     ? role_name::candidate
              : is(core::role_kind::pre_candidate) ? role_name::pre_candidate
                                                   : role_name::follower;
  return {kind, roles_.term(), role, roles_.leader().id(), commit_index_};
}

} // namespace caf::raft
