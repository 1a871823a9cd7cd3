#include "caf/raft/core/leader.hpp"
#include "caf/raft/core/membership.hpp"

#include <algorithm>
#include <tuple>

// Leadership transfer (§3.10).

namespace caf::raft::core {

namespace {

/// Returns the voter with the most entries among those that were heard from
/// lately; of equal ones, that with the highest priority, and then the one that
/// was heard from last. A voter that sleeps is heard all the time. Voters that drain,
/// or that a joint configuration removes, do not qualify; those with a full disk come last.
server_id best_successor(const leader& self, time_point now,
                         const settings& cfg) {
  server_id result;
  std::tuple<bool, index_t, uint8_t, bool, time_point> best;
  for (auto id : self.state.members().voters) {
    if (!was_heard(self, id, now, cfg) || self.peers.at(id).drains)
      continue;
    auto& x = self.peers.at(id);
    std::tuple rank{!x.is_full, x.progress.match_index(), x.offer.priority,
                    x.sleeps, x.progress.last_heard()};
    if (!result || rank > best) {
      result = id;
      best = rank;
    }
  }
  return result;
}

} // namespace

bool has_successor_with_room(const leader& self, time_point now,
                             const settings& cfg) {
  auto best = best_successor(self, now, cfg);
  return best && !self.peers.at(best).is_full;
}

result_of<server_id> begin_transfer(leader& self, server_id to, time_point now,
                                    const settings& cfg) {
  if (self.transfer_in_progress)
    return failure{errc::rejected,
                   "leadership is already being transferred to member "
                     + to_string(self.transfer_in_progress->to)};
  if (!to)
    to = best_successor(self, now, cfg);
  auto drains = [&](server_id id) {
    return was_heard(self, id, now, cfg) && self.peers.at(id).drains;
  };
  if (!to)
    return failure{
      errc::rejected,
      std::ranges::any_of(self.state.members().voters, drains)
        ? "the other voters that respond are drained of their leaderships"
        : "no other voter has responded within the election timeout"};
  auto name = "member " + to_string(to);
  if (to == self.state.me.id)
    return failure{errc::rejected, name + " is already the leader"};
  if (find_member(self.state.members(), to) == nullptr)
    return failure{errc::invalid_argument, "there is no " + name};
  if (!is_voter(self.state.members(), to))
    return failure{errc::rejected, name + " is a learner and cannot lead"};
  if (!was_heard(self, to, now, cfg))
    return failure{errc::rejected,
                   name + " has not responded within the election timeout"};
  if (self.peers.at(to).drains)
    return failure{errc::rejected, name + " is drained of its leaderships"};
  self.transfer_in_progress = leader::transfer{to, now + cfg.election_timeout};
  return to;
}

std::optional<timeout_now> ready_to_transfer(leader& self) {
  if (!self.transfer_in_progress || self.transfer_in_progress->told)
    return std::nullopt;
  auto* to = find_peer(self, self.transfer_in_progress->to);
  if (to == nullptr || to->drains
      || to->progress.match_index() != self.state.log.last_index())
    return std::nullopt;
  self.transfer_in_progress->told = true;
  self.has_released_pledges = true;
  return timeout_now{self.state.me, self.state.term, self.state.tenure};
}

bool abandon_transfer(leader& self, time_point now) {
  if (!self.transfer_in_progress || now < self.transfer_in_progress->deadline)
    return false;
  self.transfer_in_progress.reset();
  return true;
}

} // namespace caf::raft::core
