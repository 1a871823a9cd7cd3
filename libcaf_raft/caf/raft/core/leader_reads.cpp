#include "caf/raft/assert.hpp"
#include "caf/raft/core/leader.hpp"
#include "caf/raft/core/membership.hpp"
#include "caf/raft/core/quorum.hpp"
#include "caf/raft/core/read_lease.hpp"

#include <algorithm>

// Heartbeats: the reads that they confirm (§6.4), and whether this leader should
// go on (§6.2).

namespace caf::raft::core {

namespace {

/// Answers to older rounds say nothing about times.
constexpr size_t max_timed_rounds = 256;

/// How long to wait for a nearby quorum. A member that takes longer is stuck.
constexpr timespan patience_with_few = std::chrono::milliseconds(5);

/// Heartbeats pass the window of a connection, so reads could flood a slow link with them.
/// They are spread so that a member gets about this many until it answers the first.
constexpr int rounds_per_answer = 32;

/// When the next round may follow those under way; empty if it waits for their answer.
std::optional<time_point> pause_end(const leader& self) {
  auto newest = self.reads.newest_start();
  auto result = self.quorum_rtt.pause_ends(newest);
  if (!result || !newest)
    return result;
  return std::max(*result, *newest + self.reads.span() / rounds_per_answer);
}

/// Whether a quorum answered this round, or a later one.
bool is_answered(const leader& self, round_t round) {
  return is_quorum_with_self(self, [&](server_id id) {
    return self.peers.at(id).answered >= round;
  });
}

void note_round(leader& self, time_point now) {
  ++self.round;
  if (self.round_began.size() == max_timed_rounds)
    self.round_began.pop_back();
  self.round_began.insert(self.round_began.begin(), now);
  if (wants_round(self, now))
    self.reads.start(self.round, self.state.commit_index, now);
}

/// Returns the smallest quorum of those that answered most recently; everyone if
/// too few have answered.
std::vector<server_id> smallest_quorum(const leader& self) {
  std::vector<std::pair<round_t, server_id>> voters;
  for (auto& [id, x] : self.peers)
    if (x.answered && is_voter(self.state.members(), id))
      voters.emplace_back(*x.answered, id);
  std::stable_sort(voters.begin(), voters.end(),
                   [](auto& x, auto& y) { return x.first > y.first; });
  std::vector<server_id> result;
  auto is_asked = [&](server_id id) {
    return std::find(result.begin(), result.end(), id) != result.end();
  };
  for (auto next = voters.begin(); !is_quorum_with_self(self, is_asked);
       ++next) {
    if (next == voters.end())
      return others(self.state.members(), self.state.me.id);
    result.push_back(next->second);
  }
  return result;
}

/// Returns all other members, except those that lag and were asked a moment ago.
std::vector<server_id> all_that_keep_up(const leader& self) {
  auto result = others(self.state.members(), self.state.me.id);
  auto lags = [&](server_id id) {
    auto& x = self.peers.at(id);
    return self.round - x.asked
           < (self.round - x.answered.value_or(round_t{})) / rounds_per_answer;
  };
  if (std::ranges::any_of(result, lags)) {
    auto needed = smallest_quorum(self);
    std::erase_if(result, [&](server_id id) {
      return lags(id) && std::ranges::find(needed, id) == needed.end();
    });
  }
  return result;
}

} // namespace

// -- rounds -------------------------------------------------------------------

bool wants_round(const leader& self, time_point now) {
  if (!has_committed(self) || !self.reads.is_waiting())
    return false;
  auto next = pause_end(self);
  return !self.reads.is_underway() || (next && now >= *next);
}

void ask_all(leader& self, time_point now) {
  note_round(self, now);
  for (auto& [id, x] : self.peers) {
    x.progress.asked(self.round);
    x.asked = self.round;
  }
  self.ask_all_at.reset();
}

std::vector<server_id> ask_quorum(leader& self, time_point now) {
  CAF_RAFT_ASSERT(wants_round(self, now));
  note_round(self, now);
  auto is_far = self.quorum_rtt.pause().has_value();
  if (!is_far && !self.ask_all_at)
    self.ask_all_at = now + patience_with_few;
  auto result = is_far ? all_that_keep_up(self) : smallest_quorum(self);
  for (auto id : result)
    self.peers.at(id).asked = self.round;
  return result;
}

std::optional<time_point> next_round_at(const leader& self) {
  auto next = pause_end(self);
  if (!next || !self.reads.is_waiting())
    return self.ask_all_at;
  return std::min(*next, self.ask_all_at.value_or(*next));
}

// -- heartbeats and their answers ---------------------------------------------

heartbeat heartbeat_for(const leader& self, const peer_record& to) {
  heartbeat result{self.state.me, self.state.term, self.state.tenure,
                   self.round, commit_for(self, to)};
  if (auto* known = find_member(self.state.members(), to.id)) {
    result.acknowledged = to.progress.match_index();
    result.incarnation = known->incarnation;
  }
  result.sleeps = self.has_node_heartbeats && !to.leaves;
  result.leader_commit = self.state.commit_index;
  return result;
}

void on_incarnation(leader& self, const member_identity& from, time_point now,
                    const settings& cfg) {
  auto* peer = find_peer(self, from.id);
  if (peer == nullptr || peer->leaves)
    return;
  if (names(self.state.members(), from)) {
    peer->other = incarnation_t{};
    peer->unformed = incarnation_t{};
  } else if (peer->other != from.incarnation) {
    peer->other = from.incarnation;
    peer->other_since = now;
  } else if (now - peer->other_since >= cfg.election_timeout) {
    // Messages of a former incarnation may arrive late, but not for that long.
    peer->unformed = from.incarnation;
  }
}

read_queue::confirmed_reads
on_heartbeat_result(leader& self, const heartbeat_result& msg, time_point now) {
  CAF_RAFT_ASSERT(msg.term == self.state.term);
  CAF_RAFT_ASSERT(msg.tenure == self.state.tenure);
  CAF_RAFT_ASSERT(msg.round <= self.round);
  auto* from = find_counted(self, msg.from);
  if (from == nullptr)
    return {};
  from->progress.heard(now);
  from->progress.answered(msg.round, now);
  from->offer.priority = msg.drains ? 0 : msg.priority;
  from->sleeps = msg.sleeps;
  from->is_silent = false;
  from->drains = msg.drains;
  from->is_full = msg.is_full;
  // Without a round, the follower only says that it has woken up.
  if (msg.round)
    from->has_state = !msg.lacks_state;
  auto before = from->answered.value_or(round_t{});
  from->answered = std::max(before, msg.round);
  // Later answers to the same round say nothing about the round-trip time.
  auto& began = self.round_began;
  if (msg.round > before && self.round - msg.round < began.size()) {
    auto sent = began[self.round - msg.round];
    auto took = now - sent;
    from->pledged_until = sent + least_with_drift(msg.pledge);
    from->timing.rtt.answered(took, now);
    if (is_answered(self, msg.round))
      self.quorum_rtt.answered(took, now);
  }
  return take_confirmed_reads(self);
}

read_queue::confirmed_reads take_confirmed_reads(leader& self) {
  auto result = self.reads.confirm(
    [&](round_t round) { return is_answered(self, round); });
  if (!self.reads.is_underway())
    self.ask_all_at.reset();
  return result;
}

time_point lease_end(const leader& self) {
  auto result = time_point::min();
  // Without our vote there may be a single voter, which campaigns as soon as it
  // has restarted.
  if (!has_committed(self) || self.has_released_pledges
      || !is_voter(self.state.members(), self.state.me.id))
    return result;
  auto is_bound_until = [&](time_point end) {
    return is_quorum_with_self(self, [&](server_id id) {
      return self.peers.at(id).pledged_until >= end;
    });
  };
  if (is_bound_until(time_point::max()))
    return time_point::max();
  for (auto& [id, x] : self.peers)
    if (x.pledged_until > result && is_bound_until(x.pledged_until))
      result = x.pledged_until;
  return result;
}

// -- check-quorum -------------------------------------------------------------

bool was_heard(const leader& self, server_id id, time_point now,
               const settings& cfg) {
  auto* peer = find_peer(self, id);
  return peer != nullptr
         && (peer->sleeps
             || now - peer->progress.last_heard() < cfg.election_timeout);
}

bool is_alive(const leader& self, server_id id, time_point now,
              const settings& cfg) {
  if (id == self.state.me.id)
    return true;
  auto* peer = find_peer(self, id);
  return was_heard(self, id, now, cfg)
         && (peer->progress.match_index() || peer->answered);
}

bool has_quorum(const leader& self, time_point now, const settings& cfg) {
  if (now - self.since < cfg.election_timeout)
    return true;
  return is_quorum_with_self(self, [&](server_id id) {
    return was_heard(self, id, now, cfg);
  });
}

bool others_are_quorum(const leader& self, time_point now,
                       const settings& cfg) {
  return is_quorum(self.state.members(), [&](server_id id) {
    return id != self.state.me.id && was_heard(self, id, now, cfg);
  });
}

} // namespace caf::raft::core
