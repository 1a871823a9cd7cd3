#include "caf/raft/core/leader_membership.hpp"
#include "caf/raft/core/snapshots.hpp"
#include "caf/raft/server/leader_actor.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

// Sends snapshots to followers that need compacted entries (§5.2).

namespace caf::raft {

namespace {

/// After this many election timeouts without progress, a transfer of a snapshot
/// does not keep entries in the log any more.
constexpr int max_stalled_timeouts = 10;

/// After this many, a leader that still has no whole snapshot asks for one again.
constexpr int timeouts_between_requests = 10;

/// A follower with a full disk seldom can store a snapshot, but a small one may free space
/// there. By this time the snapshotter has closed the last one, which takes space here.
constexpr auto pause_for_full_follower = std::chrono::minutes(2);

} // namespace

/// Writing the whole state is costly, so it is done only for a follower that answers.
void leader_state::ask_for_whole_snapshot(const core::peer_record& peer,
                                          time_point time) {
  if (!leader_.state.snapshot || time < may_ask_for_snapshot_at_
      || (peer.is_full && time < may_ask_for_full_peer_at_)
      || !core::was_heard(leader_, peer.id, time, cfg()))
    return;
  may_ask_for_full_peer_at_ = time + pause_for_full_follower;
  auto patience = timeouts_between_requests * cfg().election_timeout;
  may_ask_for_snapshot_at_ = time + patience;
  notify_server(request_snapshot{.time_left = patience, .is_whole = true});
}

bool leader_state::may_send_snapshots() {
  auto is_in_doubt = env_.is_state_in_doubt && env_.is_state_in_doubt();
  if (!std::exchange(holds_back_snapshots_, is_in_doubt) && is_in_doubt)
    setup_.say.warning("another member needs a snapshot, but gets none from "
                       "this member, whose state may be wrong");
  return !is_in_doubt;
}

/// The state may have shrunk since the snapshot that does not fit on the follower's disk.
void leader_state::replace_refused_snapshot(core::peer_record& peer,
                                            time_point time) {
  auto refused = peer.snapshot->head()->last.index;
  // A new snapshot would end that transfer.
  auto is_receiving = [&](const auto& x) {
    return x.second.snapshot && !x.second.snapshot->is_refused()
           && core::was_heard(leader_, x.first, time, cfg());
  };
  if (auto newest = core::snapshot_to_send(leader_.state);
      newest && newest->last.index > refused)
    peer.snapshot.reset();
  else if (leader_.state.commit_index > refused
           && time >= may_ask_for_full_peer_at_
           && std::ranges::none_of(leader_.peers, is_receiving))
    ask_for_whole_snapshot(peer, time);
}

void leader_state::send_snapshot(core::peer_record& peer) {
  if (!may_send_snapshots())
    return peer.snapshot.reset();
  auto time = now();
  if (peer.snapshot && peer.snapshot->is_refused())
    replace_refused_snapshot(peer, time);
  // A snapshot that was begun goes on as long as the entries after it are in the
  // log.
  if (!peer.snapshot
      || peer.snapshot->head()->last.index < leader_.state.log.base().index) {
    auto newest = core::snapshot_to_send(leader_.state);
    if (!newest) {
      peer.snapshot.reset();
      return ask_for_whole_snapshot(peer, time);
    }
    may_ask_for_snapshot_at_ = {};
    may_ask_for_full_peer_at_ = time + pause_for_full_follower;
    setup_.say.info("member " + to_string(peer.id)
                    + " needs entries that were compacted: sending snapshot "
                    + to_string(newest->last));
    peer.snapshot.emplace(newest, time);
  }
  auto& to = *peer.snapshot;
  auto head = to.head();
  if (auto question = to.next_question(time, cfg()))
    send_chunk(peer.id, *head, head->chunks(), nullptr, *question);
  chunk_receiver me = actor_cast<role_actor>(self_);
  while (time >= peer.paused_until) {
    auto number = to.next_chunk(time, cfg());
    if (!number)
      break;
    post(self_, env_.snapshotter,
         read_chunk{leader_.state.group, head, *number, me, peer.id});
    core::pace_move(leader_, peer, index_t{}, head->size_of_chunk(*number),
                    env_.move_bytes_per_second, time);
  }
  wake_by(to.due(cfg()), time);
}

void leader_state::send_chunk(server_id peer, const snapshot_head& head,
                              uint64_t number, const chunk_ptr& chunk,
                              uint64_t question) {
  auto& own = leader_.state;
  send(peer, install_snapshot{own.me, own.term, own.tenure, head, number, chunk,
                              question});
}

void leader_state::on(const chunk_read& msg) {
  auto* peer = core::find_peer(leader_, msg.asked_for);
  if (peer == nullptr || !peer->snapshot
      || !peer->snapshot->head()->is_same(*msg.head))
    return;
  if (!msg.chunk && msg.chunk.error().cause == failure_cause::damage)
    notify_server(damage_found{msg.chunk.error()});
  // A snapshot that a checkpoint has replaced is gone for good.
  if (auto& own = leader_.state; !msg.chunk && own.snapshot->is_checkpoint
                                 && own.whole_snapshot
                                 && own.whole_snapshot->is_same(*msg.head))
    own.whole_snapshot = nullptr;
  // Without a chunk, a newer snapshot replaces this one. It is sent after the next
  // heartbeat.
  if (!msg.chunk)
    peer->snapshot.reset();
  else if (peer->snapshot->is_next_to_send(msg.number))
    send_chunk(peer->id, *msg.head, msg.number, *msg.chunk);
}

void leader_state::on(const install_result& msg) {
  auto* peer = core::find_counted(leader_, msg.from);
  if (peer == nullptr)
    return;
  peer->progress.heard(now());
  if (!peer->snapshot || peer->snapshot->head()->last != msg.last)
    return;
  if (msg.code == errc::none)
    peer->snapshot->on_result(msg.next, msg.question, now());
  else
    peer->snapshot->on_disk_full(now());
  changed_.peer = peer->id;
}

void leader_state::forget_sender_if_done(core::peer_record& peer) {
  auto last = peer.snapshot->head()->last;
  if (peer.progress.match_index() < last.index)
    return;
  setup_.say.info("member " + to_string(peer.id) + " has installed snapshot "
                  + to_string(last));
  peer.snapshot.reset();
}

/// Entries stay for followers that are only slightly behind.
/// @pre There is a snapshot.
index_t leader_state::needed_by_followers() {
  auto result = leader_.state.log.last_index();
  auto time = now();
  auto limit = cfg().election_timeout;
  for (auto& [id, peer] : leader_.peers) {
    auto is_there = core::was_heard(leader_, id, time, cfg());
    auto& sender = peer.snapshot;
    if (sender
        && (is_there
            || time - sender->last_progress() < max_stalled_timeouts * limit))
      result = std::min(result, sender->head()->last.index);
    else if (auto match = peer.progress.match_index();
             !sender
             && (is_there
                 || core::keeps_entries_for_absent(leader_.state, match,
                                                   cfg())))
      result = std::min(result, match);
  }
  auto covered = leader_.state.snapshot->last.index;
  auto most = core::most_entries_held(leader_.state, cfg());
  return std::max(result, covered - std::min(most, covered.value));
}

} // namespace caf::raft
