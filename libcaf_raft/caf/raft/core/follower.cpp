#include "caf/raft/core/follower.hpp"

#include "caf/raft/assert.hpp"
#include "caf/raft/core/membership.hpp"

#include <algorithm>
#include <utility>

namespace caf::raft::core {

namespace {

/// Whether the write that contains the term is stored.
bool term_is_durable(const follower& self) {
  return self.state.log.stored_write() >= self.begun_with;
}

append_result success(follower& self, index_t index) {
  self.owes_answer = false;
  self.acknowledged = std::max(self.acknowledged, index);
  return {.from = self.state.me,
          .term = self.state.term,
          .tenure = self.leader_tenure,
          .success = true,
          .index = index};
}

/// Returns a success, or postpones it to `acknowledge` if the term is not
/// durable yet.
std::optional<append_result> success_or_later(follower& self, index_t index) {
  if (term_is_durable(self))
    return success(self, index);
  self.owes_answer = true;
  return std::nullopt;
}

/// As above, for an index at which our log matches the leader's.
std::optional<append_result> success_up_to(follower& self, index_t index) {
  self.accepted = std::max(self.accepted, index);
  return success_or_later(self,
                          std::min(index, self.state.log.durable_index()));
}

append_result refuse_append(const follower& self, index_t rejected,
                            entry_id hint) {
  return {self.state.me, self.state.term, self.leader_tenure,
          false,         rejected,        hint};
}

/// Of one message, in bytes.
constexpr size_t large_part = 1 << 20;

/// Whether the message follows entries for which there was no free space. If it
/// were refused, the leader would repeat them before there is any.
bool follows_untaken(const follower& self, const append_entries& msg) {
  return self.untaken && msg.prev.index > self.untaken->prev.index;
}

/// How many of the entries from `first` on fit into the free space.
size_t count_fitting(const entries& xs, size_t first, size_t free_bytes) {
  size_t used = 0;
  auto i = first;
  for (; i < xs.size(); ++i) {
    used += xs[i].record().size();
    if (used > free_bytes)
      break;
  }
  return i - first;
}

/// Remembers that the entries from `first` on do not fit. It is worth asking for
/// them again once there is space for the first of them and for a large part of
/// one message.
follower::untaken_entries untaken_from(const append_entries& msg,
                                       size_t first) {
  auto& xs = msg.entries;
  auto rest = size_in_bytes(
    {xs.begin() + static_cast<std::ptrdiff_t>(first), xs.end()});
  return {first == 0 ? msg.prev : xs[first - 1].id(),
          std::max(xs[first].record().size(), std::min(rest, large_part))};
}

/// Replaces the conflicting entries by the first `count` new ones.
log_write take(follower& self, const append_entries& msg,
               const match_result& found, size_t count) {
  auto& log = self.state.log;
  auto result = self.state.next_write();
  result.truncate_from = found.truncate_from;
  if (found.truncate_from) {
    // Every leader has all committed entries (§3.6.3), and none takes back
    // entries that it sent itself.
    CAF_RAFT_ASSERT(found.truncate_from > self.state.commit_index);
    CAF_RAFT_ASSERT(found.truncate_from > self.accepted);
    log.truncate(found.truncate_from);
  }
  auto first_new = msg.entries.begin()
                   + static_cast<std::ptrdiff_t>(found.first_new);
  result.append.assign(first_new,
                       first_new + static_cast<std::ptrdiff_t>(count));
  log.append(result.append, result.number);
  return result;
}

} // namespace

follower become_follower(raft_state self, time_point now, const settings& cfg,
                         uint64_t draw) {
  follower result;
  result.state = std::move(self);
  result.state.leader = server_id{};
  result.timeout = random_timeout(cfg, draw);
  result.election_deadline
    = result.state.election_due.value_or(now + result.timeout);
  result.begun_with = result.state.log.newest_write();
  return result;
}

// -- votes (§3.4, §3.6.1) -----------------------------------------------------

bool grant_vote(raft_state& self, const request_vote& msg) {
  CAF_RAFT_ASSERT(msg.term == self.term);
  CAF_RAFT_ASSERT(!msg.pre_vote);
  if (self.voted_for && self.voted_for != msg.from.id)
    return false;
  if (msg.last < self.log.last())
    return false;
  self.voted_for = msg.from.id;
  return true;
}

bool grant_pre_vote(const raft_state& self, const request_vote& msg,
                    bool leader_is_alive) {
  CAF_RAFT_ASSERT(msg.pre_vote);
  if (leader_is_alive || msg.term < self.term)
    return false;
  if (msg.term == self.term && self.voted_for && self.voted_for != msg.from.id)
    return false;
  return msg.last >= self.log.last();
}

vote_result vote_answer(const raft_state& self, const request_vote& msg,
                        bool granted) {
  auto term = granted && msg.pre_vote ? msg.term : self.term;
  return {self.me, term, msg.tenure, msg.pre_vote, granted};
}

vote_refusal why_refused(const raft_state& self, const request_vote& msg,
                         bool leader_is_alive) {
  if (msg.pre_vote && leader_is_alive)
    return vote_refusal::has_leader;
  if (msg.term < self.term)
    return vote_refusal::newer_term;
  if (msg.term == self.term && self.voted_for && self.voted_for != msg.from.id)
    return vote_refusal::has_voted;
  return vote_refusal::newer_log;
}

// -- the leader's messages (§3.5) ---------------------------------------------

match_result match(const log_tail& log, const append_entries& msg) {
  match_result result;
  auto base = log.base().index;
  if (msg.prev.index >= base && !log.has(msg.prev)) {
    result.hint = log.last_not_above(msg.prev);
    return result;
  }
  result.matches = true;
  auto known = [&](const entry& x) {
    return x.index() < base || log.has(x.id());
  };
  auto& xs = msg.entries;
  auto i = std::find_if_not(xs.begin(), xs.end(), known);
  result.first_new = static_cast<size_t>(i - xs.begin());
  if (i != xs.end() && i->index() <= log.last_index())
    result.truncate_from = i->index();
  return result;
}

void on_leader_message(follower& self, const member_identity& from,
                       tenure_id leader_tenure, time_point now) {
  auto& leader = self.state.leader;
  CAF_RAFT_ASSERT(from.id != self.state.me.id);
  CAF_RAFT_ASSERT(!leader || leader == from.id);
  leader = from.id;
  self.state.blocks_a_voter = false;
  if (self.leader_tenure != leader_tenure) {
    self.leader_tenure = leader_tenure;
    self.accepted = index_t{};
    self.acknowledged = self.credited = index_t{};
    self.owes_answer = false;
    self.untaken.reset();
  }
  self.leader_heard = now;
  self.election_deadline = now + self.timeout;
}

std::optional<append_result> accept_up_to(follower& self, index_t index) {
  advance_commit(self.state, index);
  return success_up_to(self, index);
}

append_outcome on_append(follower& self, const append_entries& msg,
                         time_point now, size_t free_bytes) {
  CAF_RAFT_ASSERT(msg.term == self.state.term);
  on_leader_message(self, msg.from, msg.tenure, now);
  append_outcome result;
  auto found = match(self.state.log, msg);
  if (!found.matches && follows_untaken(self, msg)) {
    // The leader asks which entries we have.
    if (msg.entries.empty())
      result.answer = success_up_to(self, self.untaken->prev.index);
    return result;
  }
  if (!found.matches) {
    // The leader then repeats everything after the hint.
    self.untaken.reset();
    result.answer = refuse_append(self, msg.prev.index, found.hint);
    return result;
  }
  auto taken = msg.entries.size();
  if (found.first_new < taken) {
    auto count = count_fitting(msg.entries, found.first_new, free_bytes);
    taken = found.first_new + count;
    self.untaken.reset();
    if (taken < msg.entries.size())
      self.untaken = untaken_from(msg, taken);
    if (count == 0)
      return result;
    result.write = take(self, msg, found, count);
  }
  auto last = msg.prev.index + taken;
  self.accepted = std::max(self.accepted, last);
  advance_commit(self.state, std::min(msg.commit, last));
  auto durable = std::min(last, self.state.log.durable_index());
  if (durable == last || msg.entries.empty())
    result.answer = success_or_later(self, durable);
  return result;
}

std::optional<append_result> ask_again(follower& self) {
  if (!self.untaken)
    return std::nullopt;
  auto prev = std::exchange(self.untaken, std::nullopt)->prev;
  return refuse_append(self, prev.index, prev);
}

bool log_must_grow(const follower& self) {
  // Less than this makes no snapshot due, and frees too little to wait for.
  constexpr uint64_t least_gain = 512 << 10;
  if (!self.untaken)
    return false;
  auto& log = self.state.log;
  auto base = log.base().index;
  auto end = log.last().term == self.state.term ? log.last_index()
                                                : self.state.commit_index;
  // Small entries fit into an empty log, once other groups have compacted theirs.
  if (end >= log.last_index() && self.untaken->bytes <= large_part)
    return false;
  return log.sizes().bytes_between(base, std::max(base, end)) < least_gain;
}

void follow_commit(follower& self, index_t commit) {
  // With an entry of the leader's term, all entries before it match, too (§3.5).
  auto last = self.state.log.last();
  auto matching = last.term == self.state.term ? last.index : self.accepted;
  if (commit <= matching)
    advance_commit(self.state, commit);
}

heartbeat_result on_heartbeat(follower& self, const heartbeat& msg,
                              time_point now) {
  CAF_RAFT_ASSERT(msg.term == self.state.term);
  on_leader_message(self, msg.from, msg.tenure, now);
  follow_commit(self, msg.commit);
  if (msg.incarnation == self.state.me.incarnation)
    self.credited = msg.acknowledged;
  self.sleeps = msg.sleeps;
  return {.from = self.state.me,
          .term = self.state.term,
          .tenure = msg.tenure,
          .round = msg.round,
          .priority = msg.own_priority,
          .sleeps = msg.sleeps,
          .drains = self.drains,
          .lacks_state = msg.own_lack_of_state};
}

bool lacks_acknowledged(const follower& self, const heartbeat& msg) {
  return msg.incarnation == self.state.me.incarnation
         && msg.acknowledged > self.state.log.last_index();
}

bool lacks_acknowledged(const follower& self, const append_entries& msg) {
  return msg.tenure == self.leader_tenure && msg.prev.index <= self.credited
         && !match(self.state.log, msg).matches;
}

void on_commit_notice(follower& self, const commit_notice& msg) {
  CAF_RAFT_ASSERT(msg.term == self.state.term);
  follow_commit(self, msg.commit);
}

std::optional<append_result> acknowledge(follower& self,
                                         const durable<write_id>& stored) {
  auto& log = self.state.log;
  log.stored(stored);
  if (!term_is_durable(self))
    return std::nullopt;
  auto index = std::min(self.accepted, log.durable_index());
  if (index <= self.acknowledged && !self.owes_answer)
    return std::nullopt;
  return success(self, index);
}

// -- elections ----------------------------------------------------------------

void on_candidacy(follower& self, const request_vote& msg, time_point now) {
  auto& state = self.state;
  if (may_campaign(state) || !is_voter(state.members(), msg.from.id)
      || msg.last >= state.log.last())
    return;
  // A voter that lacks a committed configuration could not win anyway. Only the
  // newest one can be uncommitted.
  auto committed = state.log.newest_configuration().index;
  if (committed > state.commit_index)
    committed = state.log.configuration_at(committed - 1).index;
  if (msg.last.index < committed)
    return;
  state.blocks_a_voter = true;
  if (may_campaign(state))
    self.election_deadline = std::max(self.election_deadline,
                                      now + 2 * self.timeout);
}

bool election_due(const follower& self, time_point now) {
  return !self.sleeps && now >= self.election_deadline
         && may_campaign(self.state);
}

bool has_lost_leader(const follower& self, time_point now) {
  return !self.sleeps && now >= self.election_deadline && self.state.leader
         && !may_campaign(self.state);
}

time_point next_election_check(const follower& self, time_point now) {
  if (self.election_deadline > now)
    return self.election_deadline;
  return now + (may_campaign(self.state) ? self.timeout / 8 : self.timeout);
}

bool leader_is_alive(const follower& self, time_point now, const settings& cfg,
                     server_id asking) {
  auto& leader = self.state.leader;
  return leader && leader != asking
         && now - self.leader_heard < cfg.election_timeout;
}

} // namespace caf::raft::core
