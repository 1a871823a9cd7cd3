#include "caf/raft/core/membership.hpp"
#include "caf/raft/server/server_actor.hpp"

#include <utility>

// Changes of the members, and how a removed member is told and stops.

namespace caf::raft {

// -- new addresses ------------------------------------------------------------

void server_state::on(const member_seen& msg) {
  if (!msg.unformed) {
    moved_.announced(msg);
    if (msg.address.empty()) {
      // It may come back with another program.
      std::erase_if(announced_, [&](auto& x) {
        return x.first.id == msg.member.id && x.first != env_.me;
      });
      return;
    }
    if (committed_.value)
      moved_.compare(*committed_.value, now_);
    // The member may have learned of its cluster after its connection was made.
    tell_removed(msg.member.id);
  }
  roles_.tell(msg);
}

void server_state::report_moved_members() {
  auto leader = reachable_leader();
  if (!leader || !committed_.value)
    return;
  for (auto& x :
       moved_.take_due(*committed_.value, now_, env_.cfg.election_timeout)) {
    if (leader == env_.me.id) {
      roles_.tell(x);
      continue;
    }
    // Refused if the leader knows a newer configuration: that may have a newer
    // address. No client waits for the answer, so it needs no number.
    change wanted{.kind = change_kind::address,
                  .members = {{x.member.id, x.address}},
                  .only_at = committed_.index};
    others_.send(leader, request_change{env_.me, roles_.term(), request_id{},
                                        std::move(wanted)});
  }
}

// -- from the log -------------------------------------------------------------

void server_state::on(const members_known& msg) {
  auto is_new = committed_.value != msg.committed.value;
  committed_ = msg.committed;
  newest_ = msg.newest.value;
  if (!admitted_at_ && committed_.value
      && core::names(*committed_.value, env_.me))
    admitted_at_ = committed_.index;
  post(self_, env_.node,
       configuration_known{env_.group, msg.newest, msg.committed});
  if (committed_.value)
    moved_.compare(*committed_.value, now_);
  // The leader that removed them may have ended before it told them.
  if (is_new)
    tell_all_removed();
  open_.committed(committed_.value, msg.reached);
  subscriptions_.committed(committed_);
  // The applier reports it later, perhaps after the end of a removed member.
  commit_reached(msg.commit);
  if (was_removed(env_.me.id))
    on_removed(committed_.index);
}

/// Ends the process. Without its directory, the cluster readmits the member as
/// a learner.
void server_state::on(const log_too_old& msg) {
  if (std::exchange(log_too_old_reported_, true))
    return;
  env_.fatal(
    {errc::storage_failed,
     "the log ends at entry " + to_string(msg.last)
       + ", but this member has acknowledged entries up to "
       + to_string(msg.acknowledged)
       + " to the leader: an old copy of its directory was restored, or "
         "its disk has lost durable data. Remove the directory and "
         "restart the member: the cluster readmits it"});
}

// -- removal ------------------------------------------------------------------

void server_state::tell_removed(server_id id) {
  if (was_removed(id))
    others_.send(id, removal_notice{env_.me, roles_.term(), committed_.index});
}

void server_state::tell_all_removed() {
  for (auto id : others_.connected())
    tell_removed(id);
}

/// Stops as after `stop_group`: accepted requests are answered. A leader
/// transfers leadership by itself.
void server_state::on_removed(index_t at) {
  if (removed_at_)
    return;
  removed_at_ = at;
  env_.say.warning("this member was removed by the configuration at index "
                   + to_string(at) + " and stops");
  if (!shutdown_)
    shutdown_ = shutdown{.limit = now_ + 2 * env_.cfg.election_timeout};
}

/// The server stays, to answer that the member was removed.
void server_state::end_as_removed() {
  log_ = storage::recovered_log{};
  log_->state.term = stored_term_;
  // The applier may not have reported the removal yet.
  commit_index_ = std::max(commit_index_, committed_.index);
  log_->last_index = commit_index_;
  initial_ = nullptr;
  waiting_for_ = removed_text;
  // The last role may have ended before it was asked.
  report_without_role();
  if (env_.removed)
    env_.removed(env_.group);
}

} // namespace caf::raft
