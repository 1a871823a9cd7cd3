#include "caf/raft/core/sleep.hpp"

#include "caf/raft/core/leader_membership.hpp"
#include "caf/raft/core/membership.hpp"

#include <algorithm>

namespace caf::raft::core {

bool is_idle(const leader& self, const std::set<server_id>& connected,
             const settings& cfg) {
  auto last = self.state.log.last_index();
  for (auto& [id, x] : self.peers) {
    if (x.leaves
        || (connected.contains(id) && x.progress.match_index() != last))
      return false;
    if (x.offer.priority > cfg.priority && is_voter(self.state.members(), id))
      return false;
  }
  return applicable_index(self.state) == last && is_settled(self)
         && !self.transfer_in_progress && !self.reads.is_waiting()
         && !self.reads.is_underway();
}

bool followers_sleep(const leader& self, const std::set<server_id>& connected) {
  auto sleeps = [&](server_id id) { return self.peers.at(id).sleeps; };
  for (auto& [id, peer] : self.peers)
    if (connected.contains(id) && !peer.sleeps)
      return false;
  return is_quorum_with_self(self, sleeps);
}

void hear_sleepers(leader& self, time_point now) {
  for (auto& [id, peer] : self.peers)
    if (peer.sleeps)
      peer.progress.heard(now);
}

void end_sleep(leader& self) {
  self.drowsy_since = {};
  for (auto& [id, peer] : self.peers)
    peer.sleeps = false;
}

heartbeat_result end_sleep(follower& self, time_point heard, timespan timeout) {
  self.sleeps = false;
  self.leader_heard = std::max(self.leader_heard, heard);
  self.election_deadline = self.leader_heard + timeout;
  return {self.state.me, self.state.term, self.leader_tenure, round_t{}};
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
