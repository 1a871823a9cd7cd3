#include "caf/raft/server/leader_actor.hpp"

#include "caf/raft/compat/paced_messages.hpp"
#include "caf/raft/core/follower.hpp"
#include "caf/raft/core/leader_membership.hpp"
#include "caf/raft/core/membership.hpp"
#include "caf/raft/wire/codec.hpp"

#include <algorithm>
#include <utility>

namespace caf::raft {

namespace {

/// The space that an entry takes beside its command, at most.
constexpr size_t entry_overhead = entry::header_size + 8;

/// How long the commit index waits for entries that can carry it.
constexpr timespan notice_delay = std::chrono::milliseconds(10);

} // namespace

role_actor spawn_leader(actor_system& sys, const role_setup& setup) {
  return spawn_at<leader_state>(sys, setup.env->role_place, setup);
}

leader_state::leader_state(scheduled_actor* self, role_setup setup)
  : role(self, std::move(setup)),
    leader_(core::become_leader(take_state(), now())) {
  post_self(self, role_wake{role_timer::start});
}

/// A step may cause changes for later steps, never for earlier ones.
void leader_state::turn_ends() {
  // Every message ends the sleep. The timer finds out whether there is work.
  if (!std::exchange(falls_asleep_, false) && !std::exchange(has_timer_, true))
    wake_at(self_, now() + cfg().heartbeat_interval,
            role_wake{role_timer::heartbeat});
  if (changed_.commit)
    commit();
  if (changed_.members)
    change_members();
  if (over())
    return;
  if (changed_.reads)
    ask_for_reads();
  if (changed_.log) {
    auto time = now();
    if (core::must_delay(leader_, time))
      wake_by(leader_.batch_delay.ends_at(), time);
    else
      store_batch();
    for (auto& [id, peer] : leader_.peers)
      replicate(peer, time);
  } else if (auto* peer = core::find_peer(leader_, changed_.peer)) {
    replicate(*peer, now());
  }
  if (leader_.transfer_in_progress)
    if (auto request = core::ready_to_transfer(leader_)) {
      publish_lease();
      send(leader_.transfer_in_progress->to, *request);
    }
  // Writes reach the log in the order of their numbers, so a compaction waits
  // with a batch.
  if (!leader_.batch.number)
    compact();
  changed_ = {};
}

// -- commands -----------------------------------------------------------------

void leader_state::on(const append_commands& msg) {
  auto time = now();
  auto* origin = core::find_peer(leader_, msg.origin);
  auto bytes = size_in_bytes(leader_.batch.append);
  commands_appended answer{.origin = msg.origin,
                           .results = {},
                           .batch = msg.batch,
                           .is_own = msg.is_own};
  // A timer may not be due yet by the time at which the batch has begun.
  batch_has_time_ = batch_has_time_ && !msg.is_own;
  for (auto& x : msg.commands) {
    // The time precedes the first command of a batch that needs it.
    auto tells_time = !batch_has_time_ && (cfg().wall_clock || x.is_operation);
    auto before = bytes + (tells_time ? entry_overhead : 0);
    auto has_expired = time - x.time_left >= msg.since;
    auto code = has_expired ? errc::overloaded : check(msg.origin, x, before);
    if (code != errc::none) {
      answer.results.push_back({x.id, code, {}});
      continue;
    }
    if (tells_time) {
      core::append_time(leader_, wall_now(cfg()));
      batch_has_time_ = true;
    }
    auto id = core::propose(leader_, x.command,
                            x.is_operation ? entry_kind::operation
                                           : entry_kind::command);
    bytes = before + x.command.size() + entry_overhead;
    if (msg.is_own) {
      answer.results.push_back({x.id, errc::none, id});
    } else if (origin == nullptr) {
      note_appended({x.id, id, time}, x.command.size());
    } else {
      origin->awaited = id.index;
      answer.results.push_back({x.id, errc::none, id});
    }
  }
  // Another member must know which entries hold its commands before it learns
  // that they are committed.
  if (!answer.results.empty())
    notify_server(std::move(answer));
  changed_.log = true;
}

errc leader_state::check(server_id origin, const proposal& x,
                         size_t batch_bytes) const {
  // A removed member does not receive later entries, so it would never learn
  // the outcome.
  if (leader_.transfer_in_progress || !is_member(origin))
    return errc::no_leader;
  if (x.command.size() > cfg().max_command_bytes)
    return errc::too_large;
  auto bytes = batch_bytes + x.command.size() + entry_overhead;
  auto command = x.is_operation ? bytes_view{} : bytes_view{x.command};
  if (!writes().admits(command, bytes, disk_is_full_, cfg()))
    return errc::no_space;
  return errc::none;
}

bool leader_state::is_member(server_id id) const {
  return core::find_member(leader_.state.members(), id) != nullptr;
}

// -- entries to the disk and the followers ------------------------------------

void leader_state::store_batch() {
  batch_has_time_ = false;
  if (auto write = core::take_write(leader_))
    store(std::move(*write));
}

void leader_state::replicate(core::peer_record& peer, time_point time) {
  while (auto range = core::next_append(leader_, peer, time, cfg())) {
    if (auto content = leader_.state.log.recent(range->first, range->last,
                                                cfg().max_append_bytes,
                                                cfg().max_append_entries)) {
      send_entries(peer, *range, *content);
      continue;
    }
    peer.progress.delay_send();
    peer.reading = {++last_read_, *range};
    log_read_receiver me = actor_cast<role_actor>(self_);
    post(self_, env_.reader,
         read_log{last_read_, leader_.state.group, range->first, range->last,
                  cfg().max_append_bytes, me});
  }
  wake_by(core::next_append_at(leader_, peer, cfg()), time);
  if (peer.progress.state() == core::progress::state_t::snapshot)
    send_snapshot(peer);
  wake_by(peer.paused_until, time);
}

void leader_state::send_entries(core::peer_record& peer,
                                const core::append_range& range,
                                const entries& content) {
  auto& own = leader_.state;
  auto last = range.first + content.size();
  peer.progress.sent_less(range.first, range.last, last);
  auto commit = own.commit_index;
  peer.told = std::max(peer.told, std::min(commit, last - 1));
  auto& x = newest_frame_;
  if (!x.frame || x.prev != range.prev || x.last != last
      || x.commit != commit) {
    append_entries head{own.me, own.term, own.tenure, range.prev, commit, {}};
    x = {range.prev, last, commit,
         wire::encode_append(own.group, head, content, env_.joined)};
  }
  send(peer.id, send_frame{x.frame, lane::entries});
  if (!is_settled_)
    core::pace_move(leader_, peer, range.first, size_in_bytes(content),
                    env_.move_bytes_per_second, now());
}

void leader_state::on(const log_read& msg) {
  for (auto& [id, peer] : leader_.peers) {
    if (!peer.reading || peer.reading->id != msg.id)
      continue;
    auto range = std::exchange(peer.reading, std::nullopt)->range;
    if (!msg.content) {
      // Send nothing: an entry that cannot be read must not leave a gap. If it
      // was compacted meanwhile, the follower gets a snapshot.
      auto& why = msg.content.error();
      if (why.cause == failure_cause::damage)
        notify_server(damage_found{why, range.first});
      else if (why.code != errc::compacted)
        setup_.say.error("cannot read entries for member " + to_string(id)
                         + ": " + why.text);
      return peer.progress.sent_less(range.first, range.last, range.first);
    }
    if (peer.progress.sent_after_delay(range.first, range.last, now()))
      send_entries(peer, range, *msg.content);
    changed_.peer = id;
  }
}

// -- commits ------------------------------------------------------------------

void leader_state::on(const append_result& msg) {
  changed_.commit = core::on_append_result(leader_, msg, now());
  changed_.peer = msg.from.id;
}

void leader_state::on(const log_stored& msg) {
  role::on(msg);
  changed_.commit = true;
}

void leader_state::on(const await_commit& msg) {
  server_awaits_ = msg.index;
  changed_.commit = true;
}

/// Advances the commit index if possible, and tells those who wait for it.
void leader_state::commit() {
  auto is_first = !core::has_committed(leader_);
  auto has_advanced = core::update_commit(leader_);
  if (setup_.lease)
    setup_.lease->commit = leader_.state.commit_index;
  if (has_advanced && is_first) {
    setup_.election = nullptr;
    publish_lease();
    changed_.reads = true;
    if (stops_)
      transfer_before_stop();
  }
  if (!is_settled_)
    changed_.members = true;
  release();
  if (server_awaits_ && leader_.state.commit_index >= server_awaits_) {
    server_awaits_ = index_t{};
    notify_server(commit_known{leader_.state.commit_index});
  }
  for (auto& [id, peer] : leader_.peers) {
    if (peer.snapshot)
      forget_sender_if_done(peer);
    auto known = core::commit_for(leader_, peer);
    // Under load, the next entries carry the commit index. If none follow, this
    // timer sends it, so that nobody has to wait for a heartbeat.
    if (known > peer.told && !notice_pending_)
      set_notice_timer();
    if (peer.awaited && known >= peer.awaited) {
      peer.awaited = index_t{};
      send_notice(peer);
    }
  }
}

/// On a thread that is behind, the next entries have to wait for their group's turn, and
/// notices would only add to its load.
void leader_state::set_notice_timer() {
  auto is_behind = detail::is_thread_behind();
  auto delay = is_behind ? std::max(notice_delay, cfg().election_timeout / 2)
                         : notice_delay;
  notice_pending_ = true;
  wake_at(self_, now() + delay, role_wake{role_timer::commit_notice});
}

void leader_state::send_notice(core::peer_record& peer) {
  auto& own = leader_.state;
  auto commit = core::commit_for(leader_, peer);
  peer.told = std::max(peer.told, commit);
  send(peer.id, commit_notice{own.me, own.term, own.tenure, commit});
}

// -- heartbeats, and the reads that they confirm (§6.4) -----------------------

void leader_state::on(const read_index& msg) {
  if (msg.from.id != leader_.state.me.id && !is_member(msg.from.id))
    return refuse(msg);
  core::requester reader{msg.from.id, msg.id};
  if (msg.by_lease && setup_.lease && setup_.lease->get().holds(now()))
    return tell({leader_.state.commit_index, {reader}}, errc::none,
                msg.by_lease);
  leader_.reads.add(reader);
  changed_.reads = true;
}

void leader_state::reply_if_still_leading(server_id to, held_answer answer) {
  held_answers_.emplace_back(to, std::move(answer));
  leader_.reads.add(reader_for_answer);
  changed_.reads = true;
}

/// @param code Of the read for the oldest of `held_answers_`.
void leader_state::send_held_answer(errc code) {
  auto& oldest = held_answers_.front();
  std::visit(
    [&](auto& x) {
      x.code = code;
      reply(oldest.first, std::move(x));
    },
    oldest.second);
  held_answers_.pop_front();
}

void leader_state::publish_lease() {
  if (setup_.lease)
    setup_.lease->until = core::lease_end(leader_);
}

/// Starts a heartbeat round for the waiting reads, or sets a timer for it.
void leader_state::ask_for_reads() {
  auto time = now();
  if (leader_.ask_all_at && time >= *leader_.ask_all_at) {
    heartbeat_round();
  } else if (core::wants_round(leader_, time)) {
    for (auto id : core::ask_quorum(leader_, time))
      send_heartbeat(leader_.peers.at(id));
    tell(core::take_confirmed_reads(leader_));
  }
  wake_by(core::next_round_at(leader_), time);
}

void leader_state::heartbeat_round() {
  asked_all_at_ = now();
  core::ask_all(leader_, asked_all_at_);
  for (auto& [id, peer] : leader_.peers)
    send_heartbeat(peer);
  tell(core::take_confirmed_reads(leader_));
}

void leader_state::send_heartbeat(const core::peer_record& peer) {
  auto msg = core::heartbeat_for(leader_, peer);
  msg.unheard = !core::was_heard(leader_, peer.id, now(), cfg());
  send(peer.id, msg);
}

void leader_state::on(const heartbeat_result& msg) {
  auto time = now();
  core::on_incarnation(leader_, msg.from, time, cfg());
  tell(core::on_heartbeat_result(leader_, msg, time));
  publish_lease();
  changed_.reads = true;
}

void leader_state::tell(const core::read_queue::confirmed_reads& reads,
                        errc code, bool by_lease) {
  auto& own = leader_.state;
  auto answer = [&](const core::requester& to) {
    auto* peer = core::find_peer(leader_, to.member);
    auto commit = peer ? core::commit_for(leader_, *peer) : index_t{};
    // Its read must not wait for the timer of the notice.
    if (peer && commit < reads.index)
      peer->awaited = std::max(peer->awaited, reads.index);
    reply(to.member, read_index_result{own.me, own.term, to.id, code,
                                       reads.index, commit, by_lease});
  };
  // Our server needs only the answer to its newest request.
  const core::requester* newest = nullptr;
  for (auto& x : reads.readers)
    if (x == reader_for_answer)
      send_held_answer(code);
    else if (x.member == own.me.id)
      newest = &x;
    else
      answer(x);
  if (newest != nullptr)
    answer(*newest);
}

// -- time ---------------------------------------------------------------------

void leader_state::on(role_wake msg) {
  switch (msg.timer) {
    case role_timer::start:
      notify_server(leader_known{leader_.state.tenure, leader_.state.me.id});
      return on_heartbeat_due();
    case role_timer::heartbeat:
      return on_heartbeat_due();
    case role_timer::batch:
      // An earlier timer may have done the work: then this one is void.
      if (batch_due_ && now() >= *batch_due_) {
        batch_due_.reset();
        changed_ = {.reads = true, .log = true};
      }
      return;
    case role_timer::commit_notice:
      notice_pending_ = false;
      for (auto& [id, peer] : leader_.peers)
        if (core::commit_for(leader_, peer) > peer.told)
          send_notice(peer);
      return core::forget_removed(leader_, now(), cfg());
    case role_timer::election:
      return;
  }
}

void leader_state::wake_by(std::optional<time_point> when, time_point time) {
  // If the time has passed and nothing was sent, an answer is missing, too.
  if (!when || *when <= time || (batch_due_ && *batch_due_ <= *when))
    return;
  batch_due_ = when;
  wake_at(self_, *when, role_wake{role_timer::batch});
}

/// Time changes things without an event, so this counts as a change of
/// everything.
void leader_state::on_heartbeat_due() {
  auto time = now();
  if (cfg().check_quorum && !core::has_quorum(leader_, time, cfg())) {
    setup_.say.warning("no quorum has responded for an election timeout: this "
                       "member steps down");
    return resign();
  }
  if (time - leader_.since >= cfg().election_timeout)
    setup_.election = nullptr;
  give_up_transfer_if_late();
  if (core::must_step_down(leader_) && !leader_.transfer_in_progress)
    return resign();
  core::ask_stalled(leader_, time, cfg());
  step_aside_if_needed();
  give_way_to_priority();
  core::forget_removed(leader_, time, cfg());
  // The heartbeats are for the members of the next configuration, and follow its
  // entry. That cannot end the tenure: a leader without a vote has gone above.
  changed_.members = true;
  turn_ends();
  CAF_RAFT_ASSERT(!over());
  tell_node();
  auto is_quiet = !stops_ && !disk_is_full_
                  && core::node_heartbeats_suffice(leader_, setup_.connected,
                                                   cfg());
  falls_asleep_ = is_quiet && core::is_idle(leader_);
  if (env_.catalog)
    tell_catalog_of_lag(time);
  // A busy group needs few rounds, to measure distances and find stalled followers.
  auto since = time - asked_all_at_;
  auto skips = env_.limit.is_one_of_many()
               && core::skips_heartbeats(leader_, setup_.connected, since,
                                         cfg());
  if (is_quiet ? !falls_asleep_ && since >= cfg().election_timeout : !skips)
    heartbeat_round();
  changed_ = {.commit = true, .reads = true, .log = true};
  may_compact_ = true;
  has_timer_ = false;
}

/// Has the catalog look at this group when a follower stays behind. If the catalog asked
/// all its leaders regularly, it would wake the groups that sleep.
void leader_state::tell_catalog_of_lag(time_point time) {
  // A node that is down lags in all its groups, and for long.
  constexpr int timeouts_until_repeated = 5;
  auto is_last_chance = falls_asleep_ && !lag_check_.has_told;
  if (time < lag_check_.next && !is_last_chance)
    return;
  auto end = leader_.state.log.last_index();
  auto expected = falls_asleep_ ? end : lag_check_.log_end;
  auto lags = std::ranges::any_of(leader_.peers, [expected](auto& x) {
    return x.second.progress.match_index() < expected;
  });
  auto pause = (lags ? timeouts_until_repeated : 1) * cfg().election_timeout;
  lag_check_ = {end, lags, time + pause};
  if (lags)
    post(self_, env_.catalog, machine_changed{env_.group});
}

// -- other events -------------------------------------------------------------

/// Refuses all votes: a leader has voted for itself, and refuses pre-votes as
/// long as it leads.
void leader_state::on(const request_vote& msg) {
  if (auto* peer = core::find_peer(leader_, msg.from.id))
    core::end_sleep(*peer, now());
  auto answer = core::vote_answer(leader_.state, msg, false);
  answer.reason = vote_refusal::has_leader;
  send(msg.from.id, answer);
}

void leader_state::on(const peer_changed& msg) {
  auto* peer = core::find_peer(leader_, msg.id);
  if (peer != nullptr) {
    core::end_sleep(*peer, now());
    core::on_peer_reset(*peer);
  }
  setup_.connected.erase(msg.id);
  if (!msg.connected)
    return;
  setup_.connected.insert(msg.id);
  // A node that is not a member learns who leads, too.
  if (peer == nullptr)
    return send(msg.id, heartbeat{.from = leader_.state.me,
                                  .term = leader_.state.term,
                                  .tenure = leader_.state.tenure,
                                  .round = leader_.round,
                                  .commit = index_t{},
                                  .unheard = true});
  replicate(*peer, now());
  send_heartbeat(*peer);
}

void leader_state::describe(status& result) const {
  using state_t = core::progress::state_t;
  auto time = now();
  result.role = role_name::leader;
  result.leader_uptime = time - leader_.since;
  if (leader_.transfer_in_progress)
    result.symptoms.transfer_to = leader_.transfer_in_progress->to;
  for (auto& [id, peer] : leader_.peers) {
    auto& x = peer.progress;
    auto stage = x.state() == state_t::probe       ? "probe"
                 : x.state() == state_t::replicate ? "replicate"
                                                   : "snapshot";
    result.peers.push_back({id, x.match_index(), x.next_index(), stage,
                            peer.sleeps ? timespan{} : time - x.last_heard(),
                            peer.timing.rtt.shortest(), peer.timing.usual,
                            peer.offer.priority});
    if (peer.snapshot)
      result.symptoms.snapshots_sent.push_back(
        {id, peer.snapshot->stored_chunks(), peer.snapshot->head()->chunks()});
    if (peer.learns && peer.learns->too_slow())
      result.symptoms.slow_learners.push_back(id);
  }
}

void leader_state::on(end_role) {
  resign();
  self_->quit();
}

void leader_state::resign() {
  // Otherwise node heartbeats would go on speaking for this leader.
  if (std::exchange(leader_.has_node_heartbeats, false))
    heartbeat_round();
  post(self_, env_.node, leadership_known{actor_cast<role_actor>(self_)});
  // The next role may vote.
  if (setup_.lease)
    setup_.lease->until = time_point::min();
  // Entries that wait in a batch belong to the log of the next role.
  store_batch();
  tell({index_t{}, leader_.reads.take_all()}, errc::no_leader);
  hand_off({.next = core::role_kind::follower});
}

} // namespace caf::raft
