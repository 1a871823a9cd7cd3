#include "kvnode/jobs/rebuild_turn.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace kvnode {

bool is_dispensable(const caf::raft::status& member,
                    caf::raft::index_t needed) {
  auto& members = member.members.value;
  if (!member.leader || member.symptoms.is_leader_unreachable || !members
      || !members->outgoing.empty()
      || member.members.index > member.commit_index)
    return false;
  // A process that hangs or has lost its directory is connected, too. Only a
  // leader knows that.
  auto fails_to_follow = [&](caf::raft::server_id id) {
    return std::ranges::any_of(member.peers, [&](auto& x) {
      return x.id == id
             && (x.last_ack > member.symptoms.election_timeout
                 || x.state == "snapshot" || x.match_index < needed);
    });
  };
  size_t others = 0;
  for (auto& x : member.symptoms.connections)
    if (x.connected && x.id != member.id && !fails_to_follow(x.id)
        && std::ranges::count(members->voters, x.id) > 0)
      ++others;
  return 2 * others > members->voters.size();
}

bool rebuild_turn::has_come(const caf::raft::status& member,
                            caf::raft::wall_time now) {
  if (!is_dispensable(member)) {
    since_.reset();
    return false;
  }
  since_ = std::min(since_.value_or(now), now);
  if (std::chrono::abs(now - noted_at_) >= member.symptoms.election_timeout) {
    noted_at_ = now;
    committed_ = std::exchange(noted_, member.commit_index);
  }
  // In this time, the leader takes the vote from a member that has left before.
  auto notice = 2 * member.symptoms.election_timeout + std::chrono::seconds(1);
  // Members with other election timeouts must still agree on whose turn it is.
  auto turn = std::max<caf::raft::timespan>(notice, std::chrono::seconds(6));
  auto& voters = member.members.value->voters;
  auto time = now.time_since_epoch();
  auto whose = voters[static_cast<size_t>(time / turn) % voters.size()];
  return std::ranges::count(voters, member.id) == 0
         || (now - *since_ >= notice && whose == member.id
             && time % turn < turn / 4 && is_dispensable(member, committed_));
}

} // namespace kvnode
