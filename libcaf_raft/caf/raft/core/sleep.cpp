#include "caf/raft/core/sleep.hpp"

#include "caf/raft/core/leader_membership.hpp"
#include "caf/raft/core/membership.hpp"

#include <algorithm>
#include <utility>

namespace caf::raft::core {

bool node_heartbeats_suffice(const leader& self,
                             const std::set<server_id>& connected,
                             const settings& cfg) {
  if (!self.has_node_heartbeats || self.transfer_in_progress
      || !is_settled(self))
    return false;
  for (auto& [id, x] : self.peers) {
    if (x.leaves || (connected.contains(id) && !x.sleeps && !x.is_silent))
      return false;
    if (x.sleeps && x.offer.priority > cfg.priority
        && is_voter(self.state.members(), id))
      return false;
  }
  auto sleeps = [&](server_id id) { return self.peers.at(id).sleeps; };
  return is_quorum_with_self(self, sleeps);
}

bool is_idle(const leader& self) {
  auto last = self.state.log.last_index();
  for (auto& [id, x] : self.peers)
    if (x.sleeps && x.progress.match_index() != last)
      return false;
  return applicable_index(self.state) == last && !self.reads.is_waiting()
         && !self.reads.is_underway();
}

bool skips_heartbeats(const leader& self, const std::set<server_id>& connected,
                      timespan since, const settings& cfg) {
  auto is_late = [&](auto& x) {
    return connected.contains(x.first) && !x.second.is_silent
           && x.second.answered < self.round;
  };
  return self.round
         && since + cfg.heartbeat_interval <= cfg.election_timeout / 2
         && std::ranges::any_of(self.peers, is_late);
}

void end_sleep(peer_record& peer, time_point heard) {
  if (std::exchange(peer.sleeps, false))
    peer.progress.heard(heard);
  peer.is_silent = false;
}

heartbeat_result end_sleep(follower& self, time_point heard, timespan timeout) {
  self.sleeps = false;
  self.leader_heard = std::max(self.leader_heard, heard);
  self.election_deadline = self.leader_heard + timeout;
  return {.from = self.state.me,
          .term = self.state.term,
          .tenure = self.leader_tenure,
          .round = {},
          .drains = self.drains};
}

timespan timeout_in_turn(const follower& self, const settings& cfg) {
  auto voters = self.state.members().voters;
  std::erase(voters, self.state.leader);
  auto own = std::ranges::find(voters, self.state.me.id);
  if (own == voters.end())
    return self.timeout;
  // Fibonacci hashing, since the ids of groups may have any stride.
  auto first = (self.state.group.value * 0x9e3779b97f4a7c15) >> 32;
  auto turns = std::ssize(voters);
  auto turn = (own - voters.begin() + static_cast<int64_t>(first)) % turns;
  auto jitter = cfg.election_jitter.value_or(cfg.election_timeout);
  // The last fifth of a turn is left for its election.
  auto drawn = (self.timeout - cfg.election_timeout) / turns * 4 / 5;
  return cfg.election_timeout + jitter / turns * turn + drawn;
}

} // namespace caf::raft::core
