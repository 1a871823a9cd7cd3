#include "caf/raft/core/leader.hpp"

#include "caf/raft/assert.hpp"
#include "caf/raft/core/membership.hpp"
#include "caf/raft/core/quorum.hpp"

#include <algorithm>
#include <utility>

// How a leader appends, replicates and commits (§3.5, §3.6.2, §10.2.1).

namespace caf::raft::core {

leader become_leader(raft_state self, time_point now) {
  leader result;
  result.state = std::move(self);
  result.state.leader = result.state.me.id;
  result.state.election_due.reset();
  result.since = now;
  result.first_own = result.state.log.last_index() + 1;
  for (auto id : others(result.state.members(), result.state.me.id))
    result.peers.emplace(id, peer_record{id, progress{result.first_own, now}});
  append(result, entry::make(result.first_own, result.state.term,
                             entry_kind::noop, {}));
  return result;
}

// -- members whose answers count ----------------------------------------------

const peer_record* find_peer(const leader& self, server_id id) {
  auto i = self.peers.find(id);
  return i == self.peers.end() ? nullptr : &i->second;
}

peer_record* find_peer(leader& self, server_id id) {
  auto i = self.peers.find(id);
  return i == self.peers.end() ? nullptr : &i->second;
}

peer_record* find_counted(leader& self, const member_identity& from) {
  auto* peer = find_peer(self, from.id);
  if (peer != nullptr && peer->leaves)
    return peer->leaves->incarnation == from.incarnation ? peer : nullptr;
  return names(self.state.members(), from) ? peer : nullptr;
}

bool is_quorum_with_self(const leader& self,
                         const std::function<bool(server_id)>& has) {
  auto& conf = self.state.members();
  return is_quorum(conf, [&](server_id id) {
    return id == self.state.me.id ? names(conf, self.state.me) : has(id);
  });
}

// -- proposals ----------------------------------------------------------------

entry_id propose(leader& self, bytes_view command, entry_kind kind) {
  CAF_RAFT_ASSERT(!self.transfer_in_progress);
  auto new_entry = entry::make(self.state.log.last_index() + 1, self.state.term,
                               kind, command);
  auto id = new_entry.id();
  append(self, std::move(new_entry));
  return id;
}

void append_time(leader& self, wall_time time) {
  auto index = self.open_times.emplace_back(self.state.log.last_index() + 1);
  append(self, entry::make(index, self.state.term, time));
}

void append(leader& self, entry new_entry) {
  if (!self.batch.number)
    self.batch = self.state.next_write();
  self.state.log.append(std::span{&new_entry, 1}, self.batch.number);
  self.batch.append.push_back(std::move(new_entry));
}

bool must_delay(leader& self, time_point now) {
  auto& ready = self.batch.append;
  // Over long distances, a batch costs less than a wait.
  if (ready.empty() || self.transfer_in_progress || self.quorum_rtt.pause())
    return false;
  std::optional<timespan> fastest;
  for (auto& [id, x] : self.peers)
    if (x.timing.usual && (!fastest || x.timing.usual < fastest))
      fastest = x.timing.usual;
  auto times = self.open_times.end()
               - std::ranges::lower_bound(self.open_times,
                                          ready.front().index());
  auto commands = ready.size() - static_cast<size_t>(times);
  return self.batch_delay.wait(commands, size_in_bytes(ready),
                               fastest.value_or(timespan{}), now);
}

std::optional<log_write> take_write(leader& self) {
  self.batch_delay.sent();
  if (!self.batch.number)
    return std::nullopt;
  return std::exchange(self.batch, log_write{});
}

// -- sending ------------------------------------------------------------------

namespace {

/// The limit for a message that may be refused, since its entries would have to
/// be sent again.
constexpr size_t most_on_trial = 32 << 10;

/// Returns the end of the entries that may be sent; not included.
index_t end_of_sendable(const leader& self) {
  return self.batch_delay.ends_at() ? self.batch.append.front().index()
                                    : self.state.log.last_index() + 1;
}

/// Returns as much of [first, end) as one message can carry.
batch_size load_from(const log_tail& log, index_t first, index_t end,
                     const settings& cfg) {
  auto last = std::min(end, first + cfg.max_append_entries);
  if (first >= last)
    return {};
  // If the entries are not in memory, the reader limits their size.
  return log.extent_of(first, last, cfg.max_append_bytes)
    .value_or(batch_size{last - first, cfg.max_append_bytes});
}

} // namespace

std::optional<append_range> next_append(leader& self, peer_record& peer,
                                        time_point now, const settings& cfg) {
  auto& to = peer.progress;
  auto& log = self.state.log;
  if (peer.reading || now < peer.paused_until || !to.has_window(cfg))
    return std::nullopt;
  auto first = to.next_index();
  auto end = end_of_sendable(self);
  // If there is nothing to send, it may still be unknown whether the logs
  // match.
  if (first >= end && to.meets())
    return std::nullopt;
  auto prev_term = log.term_at(first - 1);
  if (!prev_term) {
    to.needs_snapshot();
    return std::nullopt;
  }
  if (to.stores_nothing())
    end = std::min(end, first + 1);
  auto next = load_from(log, first, end, cfg);
  if (to.asks() || (next.bytes > most_on_trial && !to.meets()))
    next = {};
  if (!to.may_send(next.bytes, cfg)
      || !peer.timing.may_append(next, to.newest_sent(), now, cfg))
    return std::nullopt;
  to.sent(first + next.count, next.bytes, now);
  return append_range{{*prev_term, first - 1}, first, first + next.count};
}

std::optional<time_point> next_append_at(const leader& self,
                                         const peer_record& peer,
                                         const settings& cfg) {
  auto& to = peer.progress;
  if (to.next_index() >= end_of_sendable(self) || !to.has_window(cfg))
    return std::nullopt;
  return peer.timing.rtt.pause_ends(to.newest_sent());
}

void on_peer_reset(peer_record& peer) {
  peer.progress.reset();
  peer.reading.reset();
  if (peer.snapshot)
    peer.snapshot->on_reset();
  peer.offer = {};
  peer.sleeps = false;
  peer.unformed = incarnation_t{};
}

void ask_stalled(leader& self, time_point now, const settings& cfg) {
  for (auto& [id, x] : self.peers)
    if (x.progress.stalled(now, cfg.election_timeout))
      x.progress.ask();
}

// -- answers ------------------------------------------------------------------

bool on_append_result(leader& self, const append_result& msg, time_point now) {
  CAF_RAFT_ASSERT(msg.term == self.state.term);
  CAF_RAFT_ASSERT(msg.tenure == self.state.tenure);
  auto* peer = find_counted(self, msg.from);
  if (peer == nullptr)
    return false;
  auto& from = peer->progress;
  auto& log = self.state.log;
  if (msg.success) {
    CAF_RAFT_ASSERT(msg.index <= log.last_index());
    if (auto sent = from.sent_at(msg.index))
      peer->timing.acknowledged(now - *sent);
    return from.acknowledged(msg.index, now);
  }
  from.heard(now);
  // The follower has acknowledged more since. A refusal that arrives late must not
  // be taken for the answer to a later message.
  if (msg.hint.index < from.match_index())
    return false;
  // The follower has the entry before the message, and has free space again for
  // the entries in it. Our own log may begin later.
  if (msg.hint.index == msg.index
      && (msg.index == from.match_index() || log.has(msg.hint))) {
    from.send_again(msg.index);
    return false;
  }
  // The logs cannot match after the hint in the follower's log, nor after this
  // entry in ours: so each term that conflicts costs one round trip.
  from.refused(msg.index, log.last_not_above(msg.hint).index + 1);
  return false;
}

// -- commit -------------------------------------------------------------------

namespace {

index_t match_index_of(const leader& self, server_id id) {
  auto& own = self.state.me;
  if (id == own.id)
    return names(self.state.members(), own) ? self.state.log.durable_index()
                                            : index_t{};
  return self.peers.at(id).progress.match_index();
}

} // namespace

bool update_commit(leader& self) {
  auto index = quorum_index(self.state.members(), [&](server_id id) {
    return match_index_of(self, id);
  });
  // An entry of an older term may be stored by a quorum and still be replaced.
  // It is committed with the first entry of our own term after it (Figure 3.7).
  auto open = self.state.log.last_index().value - self.state.commit_index.value;
  if (index < self.first_own || !advance_commit(self.state, index))
    return false;
  self.batch_delay.committed(open - self.open_times.size());
  std::erase_if(self.open_times, [&](index_t x) { return x <= index; });
  return true;
}

bool has_committed(const leader& self) {
  return self.state.commit_index >= self.first_own;
}

index_t commit_for(const leader& self, const peer_record& peer) {
  return std::min(self.state.commit_index, peer.progress.match_index());
}

} // namespace caf::raft::core
