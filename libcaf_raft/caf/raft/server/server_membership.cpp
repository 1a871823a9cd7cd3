#include "caf/raft/core/change_plan.hpp"
#include "caf/raft/core/membership.hpp"
#include "caf/raft/server/server_actor.hpp"

#include <algorithm>
#include <utility>

// Changes of the members, and how a removed member is told and stops.

namespace caf::raft {

namespace {

const char* const removed_text
  = "this member was removed from its group; ask another member";

} // namespace

// -- for clients --------------------------------------------------------------

void server_state::on(const change_members& msg) {
  if (auto ok = core::check_request(msg.what); !ok) {
    post(self_, msg.reply_to,
         members_changed{msg.id, ok.error().code, ok.error().text, {}, {}, 0});
    return;
  }
  if (removed_at_) {
    post(self_, msg.reply_to,
         members_changed{msg.id, errc::removed, removed_text, {}, {}, 0});
    return;
  }
  membership_.add(msg, deadline_of(msg.time_left));
  forward_soon();
}

void server_state::refuse_as_removed(const submit& msg) {
  post(self_, msg.reply_to,
       outcome{msg.id, errc::removed, {}, {}, removed_text, {}});
}

void server_state::refuse_as_removed(const submit_batch& msg) {
  outcome_batch answer;
  for (auto& x : msg.requests)
    answer.outcomes.push_back({x.id, errc::removed, {}, {}, removed_text, {}});
  post(self_, msg.reply_to, std::move(answer));
}

void server_state::refuse_as_removed(const transfer_leadership& msg) {
  post(self_, msg.reply_to,
       outcome{msg.id, errc::removed, {}, {}, removed_text, {}});
}

// -- from other members -------------------------------------------------------

void server_state::on(const member_seen& msg) {
  if (!msg.unformed) {
    moved_.announced(msg.member, msg.address, committed_);
    if (msg.address.empty())
      return;
    // The member may have learned of its cluster after its connection was made.
    tell_removed(msg.member.id);
  }
  roles_.tell(msg);
  if (!moved_.empty())
    forward_soon();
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
  moved_.changed(committed_);
  // The leader that removed them may have ended before it told them.
  if (is_new)
    tell_all_removed();
  membership_.committed(msg);
  if (!membership_.empty() || !moved_.empty())
    forward_soon();
  // The applier reports it later, perhaps after the end of a removed member.
  commit_reached(msg.commit);
  if (was_removed(env_.me.id))
    on_removed(committed_.index);
}

bool server_state::was_removed(server_id id) const {
  return committed_.value != nullptr && !core::is_joint(*committed_.value)
         && core::is_removed(*committed_.value, id);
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
  env_.log_to.warning("this member was removed by the configuration at index "
                      + to_string(at) + " and stops");
  if (shutdown_.is_under_way())
    return;
  shutdown_.begin_as_removed(now(self_) + 2 * env_.cfg.election_timeout);
  arm();
  // Entries that were committed together with the removal are applied and
  // answered first.
  forward_soon();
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
  for (auto id : reports_.unanswered())
    report(id, status_without_role());
  if (env_.removed)
    env_.removed(env_.group);
}

} // namespace caf::raft
