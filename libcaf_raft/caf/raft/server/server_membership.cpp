#include "caf/raft/core/membership.hpp"
#include "caf/raft/core/messages.hpp"
#include "caf/raft/server/server_actor.hpp"

#include <utility>

// Changes of the members, and how a removed member is told and stops.

namespace caf::raft {

// -- members that return (core/joined_members.hpp) ----------------------------

void server_state::on(const members_recorded& msg) {
  joined_.recorded = msg.index;
  for (auto [id, joined] : msg.joined)
    joined_.note(id, joined);
  roles_.tell(msg);
}

/// A leader admits a member by its answers to heartbeats.
/// @returns False if the role must not get this message.
bool server_state::admits_sender(const received& msg) {
  auto from = core::sender_of(msg.body);
  joined_.note(from.id, msg.joined);
  if (!std::holds_alternative<heartbeat_result>(msg.body) || !newest_)
    return true;
  auto* known = core::find_member(*newest_, from.id);
  if (known == nullptr || known->incarnation == from.incarnation)
    return true;
  if (!joined_.may_admit(from.id, msg.joined, newest_at_))
    return false;
  // The catalog vouches for it, so the leader need not watch it for a while.
  if (joined_.recorded && !known->incarnation)
    roles_.tell(member_seen{from, known->address, true});
  return true;
}

member_seen server_state::in_this_group(member_seen node) const {
  node.member = identity_in_group(node.member, joined_.of(node.member.id));
  return node;
}

// -- members with an old program ----------------------------------------------

/// Tells the role at once: a learner's first answer may show that it has caught up.
void server_state::note_left_behind() {
  auto members = versions_.left_behind();
  if (std::exchange(left_behind_, members) != members)
    roles_.tell(members_left_behind{std::move(members)});
}

// -- new addresses ------------------------------------------------------------

// The leader is told of a member that has moved until it has changed the
// configuration: the member may not know the leader, which does not find it.

/// If the configuration gets yet another address, the member may have moved again,
/// and its connection may belong to a process that has ended. That is noticed
/// within this time.
constexpr timespan doubt_of_address = std::chrono::seconds(10);

void server_state::on(const member_seen& msg) {
  directories_[msg.member.id] = msg.member.incarnation;
  if (msg.unformed)
    return roles_.tell(in_this_group(msg));
  if (msg.address.empty()) {
    directories_.erase(msg.member.id);
    // It may come back at another address, or with another program.
    moved_.erase(msg.member.id);
    versions_.forget(msg.member.id);
    return;
  }
  moved_[msg.member.id] = {msg};
  compare_addresses();
  // The member may have learned of its cluster after its connection was made.
  tell_removed(msg.member.id);
  roles_.tell(in_this_group(msg));
}

/// Forgets the members whose addresses are in the committed configuration and in the newest one.
/// After a start, the committed one can be old, and a member may have moved back to it.
void server_state::compare_addresses() {
  if (!committed_.value)
    return;
  std::erase_if(moved_, [this](auto& x) {
    auto* known = core::find_member(*committed_.value, x.first);
    if (known == nullptr)
      return core::is_removed(*committed_.value, x.first);
    auto* newest = newest_ ? core::find_member(*newest_, x.first) : nullptr;
    return known->address == x.second.seen.address
           && (newest == nullptr || newest->address == known->address);
  });
  for (auto& [id, x] : moved_) {
    auto* known = core::find_member(*committed_.value, id);
    if (known == nullptr || known->address == x.replaces
        || known->address == x.seen.address)
      continue;
    if (!x.replaces.empty())
      x.next = now_ + doubt_of_address;
    x.replaces = known->address;
  }
}

void server_state::report_moved_members() {
  auto leader = reachable_leader();
  if (!leader || !committed_.value)
    return;
  for (auto& [id, x] : moved_) {
    auto member = identity_in_group(x.seen.member, joined_.of(id));
    if (now_ < x.next || !core::names(*committed_.value, member)
        || core::find_member(*committed_.value, id)->address == x.seen.address)
      continue;
    // The leader may refuse: it changes one thing at a time.
    x.next = now_ + env_.cfg.election_timeout;
    if (leader == env_.me.id) {
      roles_.tell(in_this_group(x.seen));
      continue;
    }
    // Refused if the leader knows a newer configuration: that may have a newer
    // address. No client waits for the answer, so it needs no number.
    change wanted{.kind = change_kind::address,
                  .members = {{id, x.seen.address}},
                  .only_at = committed_.index};
    others_.send(leader, request_change{env_.me, roles_.term(), request_id{},
                                        std::move(wanted)});
  }
}

time_point server_state::next_move_report_at() const {
  auto result = time_point::max();
  for (auto& [id, x] : moved_)
    if (x.next > now_)
      result = std::min(result, x.next);
  return result;
}

// -- from the log -------------------------------------------------------------

void server_state::on(const members_known& msg) {
  auto is_new = committed_.value != msg.committed.value;
  committed_ = msg.committed;
  newest_ = msg.newest.value;
  newest_at_ = msg.newest.index;
  if (!admitted_at_ && committed_.value
      && core::names(*committed_.value, env_.me))
    admitted_at_ = committed_.index;
  configuration_known known{env_.group, msg.newest, msg.committed};
  post(self_, env_.node, known);
  post(self_, env_.catalog, known);
  compare_addresses();
  // The leader that removed them may have ended before it told them.
  if (is_new)
    tell_all_removed();
  open_.committed(committed_, msg.reached);
  subscriptions_.committed(committed_, newest_at_);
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
  auto text
    = "this member has acknowledged entries up to "
      + to_string(msg.acknowledged)
      + " to the leader, but some are not in its log, which ends at entry "
      + to_string(msg.last)
      + ": an old copy of its directory was restored, or "
        "its disk has lost durable data. Move the directory aside and "
        "restart the member: the cluster readmits it";
  // Only this leader knows of the loss. Without it, the next process would vote.
  if (env_.bar_directory)
    env_.bar_directory(text);
  env_.fatal({errc::storage_failed, text});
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
  if (removed_at_ || !joined_.is_meant(env_.me.id, at))
    return;
  removed_at_ = at;
  open_.removed(at);
  env_.say.say(env_.catalog ? log_level::info : log_level::warning,
               "this member was removed by the configuration at index "
                 + to_string(at) + " and stops");
  begin_shutdown(now_ + 2 * env_.cfg.election_timeout);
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
  env_.without_leader->set(env_.group, false);
  // The last role may have ended before it was asked.
  report_without_role();
  if (env_.removed)
    env_.removed(env_.group);
}

} // namespace caf::raft
