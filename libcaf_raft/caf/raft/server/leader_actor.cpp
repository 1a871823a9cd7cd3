#include "caf/raft/server/leader_actor.hpp"

#include "caf/raft/core/follower.hpp"
#include "caf/raft/core/leader_membership.hpp"
#include "caf/raft/wire/codec.hpp"
#include "caf/raft/wire/limits.hpp"

#include <algorithm>
#include <utility>

namespace caf::raft {

leader_state::leader_state(scheduled_actor* self,
                           const std::shared_ptr<role_setup>& setup)
  : self_(self),
    context_(self, *setup),
    leader_(core::become_leader(std::move(setup->begin_with->state),
                                context_.now())) {
  post_self(self, role_wake{role_timer::start});
}

role_actor::behavior_type leader_state::make_behavior() {
  return {
    [this](const request_vote& msg) { on(msg); },
    [](const vote_result&) { /* the election is already won */ },
    [](const append_entries&) {
      // Two leaders in one term: the election safety of Raft is broken (§3.2).
      CAF_RAFT_ASSERT(!"another leader in the same term");
    },
    [this](const append_result& msg) { on(msg); },
    [](const heartbeat&) {
      CAF_RAFT_ASSERT(!"another leader in the same term");
    },
    [this](const heartbeat_result& msg) { on(msg); },
    [](const commit_notice&) {
      CAF_RAFT_ASSERT(!"another leader in the same term");
    },
    [](const timeout_now&) { /* a leader need not campaign */ },
    [](const install_snapshot&) {
      CAF_RAFT_ASSERT(!"another leader in the same term");
    },
    [this](const install_result& msg) { on(msg); },
    [this](const append_commands& msg) { on(msg); },
    [this](const await_commit& msg) { on(msg); },
    [this](const read_index& msg) { on(msg); },
    [this](const request_transfer& msg) { on(msg); },
    [this](const request_change& msg) { on(msg); },
    [](const commit_known&) { /* only followers have a leader */ },
    [this](const member_seen& msg) { on(msg); },
    [this](const report_role& msg) { on(msg); },
    [this](const disk_space& msg) { on(msg); },
    [this](const peer_changed& msg) { on(msg); },
    [this](const new_peers& msg) { context_.add_peers(msg); },
    [this](const snapshot_stored& msg) { on(msg); },
    [](const chunk_received&) { /* from an earlier tenure as a follower */ },
    [this](end_role) { end(); },
    [this](const log_stored& msg) { on(msg); },
    [this](const log_read& msg) { on(msg); },
    [this](const chunk_read& msg) { on(msg); },
    [this](role_wake msg) { on(msg); },
  };
}

// -- commands -----------------------------------------------------------------

namespace {

/// The space that the entry of a command takes, at most.
size_t entry_size(const proposal& x) {
  return x.command.size() + entry::header_size + 8;
}

constexpr size_t time_entry_size = entry::header_size + 8;

} // namespace

void leader_state::on(const append_commands& msg) {
  if (context_.over())
    return context_.refuse(msg);
  auto now = context_.now();
  batch_limits limits{max_command_size(), size_in_bytes(leader_.batch.append)};
  if (context_.cfg().wall_clock)
    limits.batch_bytes += time_entry_size;
  commands_appended answer{
    .origin = msg.origin, .results = {}, .batch = msg.batch};
  for (auto& x : msg.commands) {
    proposal_result result{x.id, check(msg.origin, x, limits), {}};
    auto is_appended = result.code == errc::none;
    if (is_appended) {
      result.entry = append(msg.origin, x);
      limits.batch_bytes += entry_size(x);
    }
    if (is_appended && msg.origin == leader_.state.me.id)
      context_.note_appended({x.id, result.entry, now}, x.command.size());
    else
      answer.results.push_back(result);
  }
  // Another member must know which entries hold its commands before it learns
  // that they are committed.
  if (!answer.results.empty())
    context_.notify_server(std::move(answer));
  pump();
}

void leader_state::pump() {
  if (context_.over())
    return;
  auto now = context_.now();
  if (core::must_delay(leader_, now))
    set_batch_timer(leader_.timing.commands_due(), now);
  else
    store_batch();
  for (auto& [id, unused] : leader_.peers)
    pump(id);
}

errc leader_state::check(server_id origin, const proposal& x,
                         const batch_limits& limits) {
  // A removed member does not receive later entries, so it would never learn
  // the outcome.
  if (leader_.transfer_in_progress || !is_member(origin))
    return errc::no_leader;
  if (x.command.size() > limits.max_command)
    return errc::too_large;
  if (!context_.free_space().has(limits.batch_bytes + entry_size(x)))
    return errc::no_space;
  return errc::none;
}

/// A member would refuse a larger command again and again, and so never get the
/// entries after it.
size_t leader_state::max_command_size() const {
  auto result = context_.cfg().max_command_bytes;
  for (auto& [id, unused] : leader_.peers)
    result = std::min(result,
                      wire::max_command_size(context_.accepted_body(id)));
  return result;
}

entry_id leader_state::append(server_id origin, const proposal& x) {
  append_time();
  auto result = core::propose(leader_, x.command);
  if (origin != leader_.state.me.id)
    awaited_[origin] = result.index;
  return result;
}

/// Puts the time in front of the first command of a batch. Not while a member
/// runs the first version: its snapshots lack the time, so a member that
/// continues from one could have another time than the others.
void leader_state::append_time() {
  auto& clock = context_.cfg().wall_clock;
  if (!clock || std::exchange(batch_has_time_, true))
    return;
  auto& peers = leader_.peers;
  if (std::none_of(peers.begin(), peers.end(),
                   [&](auto& x) { return runs_first_release(x.first); }))
    core::append_time(leader_, clock());
}

/// Such a member does not announce the largest message that it accepts.
bool leader_state::runs_first_release(server_id peer) const {
  return context_.accepted_body(peer) == wire::unstated_body_size;
}

// -- entries to the disk and the followers ------------------------------------

void leader_state::store_batch() {
  batch_has_time_ = false;
  if (auto write = core::take_write(leader_))
    context_.store(std::move(*write));
  if (std::exchange(compaction_pending_, false))
    release_and_compact();
}

void leader_state::pump(server_id peer) {
  auto now = context_.now();
  // Entries that are being read from the log must be sent before later ones.
  while (reading_.count(peer) == 0) {
    auto range = core::next_append(leader_, peer, now, context_.cfg());
    if (!range) {
      set_batch_timer(core::next_append_at(leader_, peer, context_.cfg()), now);
      return pump_snapshot(peer);
    }
    send_append(peer, *range);
  }
}

void leader_state::send_append(server_id peer,
                               const core::append_range& range) {
  auto content = leader_.state.log.recent(range.first, range.last,
                                          context_.cfg().max_append_bytes,
                                          context_.cfg().max_append_entries);
  if (range.first == range.last)
    content = entries{};
  if (content) {
    send_entries(peer, range, *content);
    return;
  }
  core::delay_send(leader_, peer);
  auto id = ++last_read_;
  reading_[peer] = {id, range};
  log_read_receiver me = actor_cast<role_actor>(self_);
  post(self_, context_.reader(),
       read_log{id, leader_.state.group, range.first, range.last,
                context_.cfg().max_append_bytes, me});
}

void leader_state::send_entries(server_id peer, const core::append_range& range,
                                const entries& content) {
  auto last = range.first + content.size();
  if (last < range.last)
    core::sent_less(leader_, peer, range, last);
  auto commit = leader_.state.commit_index;
  told_[peer] = std::max(told_[peer], std::min(commit, last - 1));
  auto& x = newest_frame_;
  if (!x.frame || x.prev != range.prev || x.last != last
      || x.commit != commit) {
    append_entries head{leader_.state.me,
                        leader_.state.term,
                        leader_.state.tenure,
                        range.prev,
                        commit,
                        {}};
    x = {range.prev, last, commit,
         wire::encode_append(leader_.state.group, head, content)};
  }
  // The entry was appended before the limit of this member was known. It would
  // close the connection. If it is withheld, it counts as lost, and heartbeats
  // still arrive.
  if (x.frame->view().size()
      > wire::frame_header_size + context_.accepted_body(peer)) {
    if (too_large_for_.insert(peer).second)
      context_.log().warning(
        "member " + to_string(peer)
        + " runs a version that does not accept the entries "
          "after "
        + to_string(range.prev.index)
        + ": they are too large. Update that member");
    return;
  }
  context_.send(peer, x.frame);
}

void leader_state::on(const log_read& msg) {
  auto i = std::find_if(reading_.begin(), reading_.end(),
                        [&](auto& kv) { return kv.second.id == msg.id; });
  if (context_.over() || i == reading_.end())
    return;
  auto peer = i->first;
  auto range = i->second.range;
  reading_.erase(i);
  if (!msg.content) {
    // Send nothing: an entry that cannot be read must not leave a gap. If it
    // was compacted meanwhile, the follower gets a snapshot.
    if (msg.content.error().code != errc::compacted)
      context_.log().error("cannot read entries for member " + to_string(peer)
                           + ": " + msg.content.error().text);
    core::sent_less(leader_, peer, range, range.first);
    return;
  }
  if (core::sent_after_delay(leader_, peer, range, context_.now()))
    send_entries(peer, range, *msg.content);
  pump(peer);
}

void leader_state::set_batch_timer(std::optional<time_point> when,
                                   time_point now) {
  // If the time has passed and nothing was sent, an answer is missing, too.
  if (!when || *when <= now || (batch_due_ && *batch_due_ <= *when))
    return;
  batch_due_ = when;
  wake_at(self_, *when, role_wake{role_timer::batch});
}

void leader_state::on_batch_due() {
  // An earlier timer may have done the work: then this one is void.
  if (!batch_due_ || context_.now() < *batch_due_)
    return;
  batch_due_ = std::nullopt;
  ask_for_reads();
  pump();
}

// -- commits ------------------------------------------------------------------

void leader_state::on(const append_result& msg) {
  if (context_.over())
    return;
  if (core::on_append_result(leader_, msg, context_.now()))
    commit();
  forget_sender_if_done(msg.from.id);
  tell_successor();
  if (auto i = awaited_.find(msg.from.id); i != awaited_.end())
    notice_commit();
  change_members();
  // The entries that the member has acknowledged may already be committed.
  if (core::commit_for(leader_, msg.from.id) > told_[msg.from.id])
    notice_soon();
  pump(msg.from.id);
}

void leader_state::on(const log_stored& msg) {
  if (context_.over())
    return context_.give_back(msg);
  context_.note_stored(msg);
  core::on_stored(leader_, msg.up_to);
  commit();
  release_and_compact();
}

void leader_state::commit() {
  auto is_first = !core::has_committed(leader_);
  if (!core::update_commit(leader_))
    return;
  context_.release(leader_.state);
  tell_server_of_commit();
  notice_commit();
  notice_soon();
  change_members();
  if (core::must_step_down(leader_))
    post_self(self_, role_wake{role_timer::step_down});
  // Reads can begin after the first commit of a tenure.
  ask_for_reads();
  if (is_first && stops_)
    transfer_before_stop();
}

void leader_state::release_and_compact() {
  // Compaction must not end the wait of a batch for further commands.
  if (leader_.timing.commands_due()) {
    compaction_pending_ = true;
    return context_.release(leader_.state);
  }
  // Writes must reach the log in the order of their numbers: the entries of
  // this turn come before the compaction.
  if (auto write = core::take_write(leader_))
    context_.store(std::move(*write));
  context_.release_and_compact(leader_.state, needed_by_followers());
}

void leader_state::on(const await_commit& msg) {
  if (context_.over())
    return;
  server_awaits_ = msg.index;
  tell_server_of_commit();
}

void leader_state::tell_server_of_commit() {
  if (!server_awaits_ || leader_.state.commit_index < server_awaits_)
    return;
  server_awaits_ = index_t{};
  context_.notify_server(commit_known{leader_.state.commit_index});
}

/// Tells members at once that an entry is committed if their clients wait for
/// it.
void leader_state::notice_commit() {
  for (auto i = awaited_.begin(); i != awaited_.end();) {
    auto commit = core::commit_for(leader_, i->first);
    if (commit < i->second) {
      ++i;
      continue;
    }
    send_notice(i->first, commit);
    i = awaited_.erase(i);
  }
}

/// Under load, the next entries carry the commit index. When no entries follow,
/// this timer sends it, so that clients need not wait for a heartbeat.
void leader_state::notice_soon() {
  if (notice_pending_)
    return;
  notice_pending_ = true;
  wake_at(self_, context_.now() + core::batch_timing::notice_delay,
          role_wake{role_timer::commit_notice});
}

void leader_state::notice_everyone() {
  notice_pending_ = false;
  for (auto& [id, unused] : leader_.peers) {
    auto commit = core::commit_for(leader_, id);
    if (commit > told_[id])
      send_notice(id, commit);
  }
  forget_removed();
}

void leader_state::send_notice(server_id to, index_t commit) {
  told_[to] = std::max(told_[to], commit);
  context_.send(to, commit_notice{leader_.state.me, leader_.state.term,
                                  leader_.state.tenure, commit});
}

// -- other events -------------------------------------------------------------

void leader_state::on(role_wake msg) {
  if (context_.over())
    return;
  switch (msg.timer) {
    case role_timer::start:
      context_.notify_server(
        leader_known{leader_.state.tenure, leader_.state.me.id});
      pump();
      on_heartbeat_due();
      break;
    case role_timer::heartbeat:
      if (context_.is_current(msg))
        on_heartbeat_due();
      break;
    case role_timer::batch:
      on_batch_due();
      break;
    case role_timer::commit_notice:
      notice_everyone();
      break;
    case role_timer::snapshot:
      on_snapshots_due();
      break;
    case role_timer::step_down:
      step_down();
      break;
    case role_timer::election:
      break;
  }
}

/// Refuses all votes: a leader has voted for itself, and refuses pre-votes as
/// long as it leads.
void leader_state::on(const request_vote& msg) {
  if (context_.over())
    return context_.give_back(msg);
  auto answer = core::vote_answer(leader_.state, msg, false);
  answer.reason = vote_refusal::has_leader;
  context_.send(msg.from.id, answer);
}

void leader_state::on(const peer_changed& msg) {
  if (context_.over())
    return;
  core::on_peer_reset(leader_, msg.id);
  if (auto i = senders_.find(msg.id); i != senders_.end())
    i->second.on_reset();
  reading_.erase(msg.id);
  if (!msg.connected)
    return;
  auto had_first_version = runs_first_release(msg.id);
  context_.accepts(msg.id, msg.max_body_size);
  // Its release has changed, and with it the part of a snapshot that it loads.
  if (runs_first_release(msg.id) != had_first_version)
    senders_.erase(msg.id);
  pump(msg.id);
  context_.send(msg.id, heartbeat_for(msg.id));
}

void leader_state::on(const report_role& msg) {
  if (context_.over())
    return;
  auto now = context_.now();
  auto result = describe(leader_.state, role_name::leader);
  result.leader_uptime = now - leader_.since;
  for (auto& [id, x] : leader_.peers) {
    using state_t = core::progress::state_t;
    auto state = x.state() == state_t::probe       ? "probe"
                 : x.state() == state_t::replicate ? "replicate"
                                                   : "snapshot";
    result.peers.push_back({id, x.match_index(), x.next_index(), state,
                            now - x.last_heard(), leader_.timing.round_trip(id),
                            leader_.timing.usual_time(id)});
  }
  add_symptoms(result.symptoms);
  context_.report(msg.id, std::move(result));
}

void leader_state::add_symptoms(symptoms& to) const {
  if (leader_.transfer_in_progress)
    to.transfer_to = leader_.transfer_in_progress->to;
  for (auto& [id, x] : senders_)
    to.snapshots_sent.push_back({id, x.stored_chunks(), x.head()->chunks()});
  for (auto& [id, x] : leader_.catching_up)
    if (x.too_slow())
      to.slow_learners.push_back(id);
}

void leader_state::end() {
  if (!context_.over())
    hand_off(core::role_kind::follower);
  context_.leave();
}

void leader_state::hand_off(core::role_kind next) {
  // The entries that were appended in this turn belong to the log of the next
  // role.
  if (auto write = core::take_write(leader_))
    context_.store(std::move(*write));
  tell({index_t{}, leader_.reads.take_all()}, errc::no_leader);
  context_.hand_off(std::move(leader_.state), next);
}

} // namespace caf::raft
