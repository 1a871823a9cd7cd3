#include "caf/raft/core/snapshots.hpp"
#include "caf/raft/server/leader_actor.hpp"

#include <algorithm>
#include <utility>

// Sends snapshots to followers that need compacted entries (§5.2).

namespace caf::raft {

namespace {

/// After this many election timeouts without progress, a transfer of a snapshot
/// does not keep entries in the log any more.
constexpr int max_stalled_timeouts = 10;

} // namespace

/// Timers cannot be cancelled: ignore those that were replaced.
void leader_state::on_snapshots_due() {
  if (!snapshots_due_ || context_.now() < *snapshots_due_)
    return;
  snapshots_due_.reset();
  for (auto& [id, unused] : leader_.peers)
    pump_snapshot(id);
}

void leader_state::pump_snapshot(server_id peer) {
  auto i = leader_.peers.find(peer);
  if (i == leader_.peers.end() || !leader_.state.snapshot
      || i->second.state() != core::progress::state_t::snapshot)
    return;
  auto now = context_.now();
  auto& to = sender_for(peer);
  auto head = to.head();
  if (auto question = to.next_question(now, context_.cfg()))
    send_chunk(peer, *head, head->chunks(), nullptr, *question);
  chunk_receiver me = actor_cast<role_actor>(self_);
  while (auto number = to.next_chunk(now, context_.cfg()))
    post(self_, context_.snapshotter(),
         read_chunk{leader_.state.group, head, *number, me, peer});
  if (auto due = to.due(context_.cfg()))
    wake_for_snapshots(*due);
}

/// Continues with the snapshot that was begun as long as the entries after it
/// are in the log.
core::snapshot_sender& leader_state::sender_for(server_id peer) {
  auto& newest = leader_.state.snapshot;
  auto i = senders_.find(peer);
  auto first = leader_.state.log.base().index;
  if (i != senders_.end() && i->second.head()->last.index < first) {
    senders_.erase(i);
    i = senders_.end();
  }
  if (i == senders_.end()) {
    context_.log().info(
      "member " + to_string(peer)
      + " needs entries that were compacted: sending snapshot "
      + to_string(newest->last));
    i = senders_.emplace(peer, core::snapshot_sender{newest, context_.now()})
          .first;
  }
  return i->second;
}

void leader_state::send_chunk(server_id peer, const snapshot_head& head,
                              uint64_t number, const chunk_ptr& chunk,
                              uint64_t question) {
  context_.send(peer, install_snapshot{leader_.state.me, leader_.state.term,
                                       leader_.state.tenure, head, number,
                                       chunk, question});
}

/// Keeps one timer pending, for the nearest time.
void leader_state::wake_for_snapshots(time_point when) {
  if (snapshots_due_ && *snapshots_due_ <= when)
    return;
  snapshots_due_ = when;
  wake_at(self_, when, role_wake{role_timer::snapshot});
}

void leader_state::on(const chunk_read& msg) {
  auto i = senders_.find(msg.asked_for);
  if (context_.over() || i == senders_.end()
      || !i->second.head()->is_same(*msg.head))
    return;
  if (msg.chunk) {
    if (i->second.is_next_to_send(msg.number))
      send_chunk(i->first, *msg.head, msg.number, *msg.chunk);
    return;
  }
  // A newer snapshot has replaced this one. It is sent after the next
  // heartbeat.
  senders_.erase(i);
}

void leader_state::on(const install_result& msg) {
  auto* from = context_.over() ? nullptr
                               : core::find_counted(leader_, msg.from);
  auto i = senders_.find(msg.from.id);
  if (from == nullptr)
    return;
  from->heard(context_.now());
  if (i == senders_.end() || i->second.head()->last != msg.last)
    return;
  if (msg.code == errc::none)
    i->second.on_result(msg.next, msg.question, context_.now());
  else
    i->second.on_disk_full(context_.now());
  pump_snapshot(msg.from.id);
}

void leader_state::on(const snapshot_stored& msg) {
  if (context_.over())
    return;
  core::snapshot_available(leader_.state, msg.head);
  release_and_compact();
}

void leader_state::forget_sender_if_done(server_id peer) {
  auto i = senders_.find(peer);
  auto to = leader_.peers.find(peer);
  if (i == senders_.end() || to == leader_.peers.end()
      || to->second.match_index() < i->second.head()->last.index)
    return;
  context_.log().info("member " + to_string(peer) + " has installed snapshot "
                      + to_string(i->second.head()->last));
  senders_.erase(i);
}

index_t leader_state::needed_by_followers() const {
  auto& log = leader_.state.log;
  auto result = log.last_index();
  if (!leader_.state.snapshot)
    return result;
  auto now = context_.now();
  auto limit = context_.cfg().election_timeout;
  for (auto& [id, x] : leader_.peers) {
    auto i = senders_.find(id);
    auto is_there = now - x.last_heard() < limit;
    auto is_sent_one = i != senders_.end();
    if (is_sent_one
        && (is_there
            || now - i->second.last_progress() < max_stalled_timeouts * limit))
      result = std::min(result, i->second.head()->last.index);
    else if (!is_sent_one && is_there)
      result = std::min(result, x.match_index());
  }
  auto covered = leader_.state.snapshot->last.index;
  auto most = core::most_entries_held(leader_.state, context_.cfg());
  return std::max(result, covered - std::min(most, covered.value));
}

} // namespace caf::raft
