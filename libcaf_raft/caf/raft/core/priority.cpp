#include "caf/raft/core/priority.hpp"

#include "caf/raft/core/leader_membership.hpp"
#include "caf/raft/core/membership.hpp"
#include "caf/raft/data/deadline.hpp"

#include <algorithm>
#include <utility>

namespace caf::raft::core {

namespace {

// In election timeouts.
constexpr auto first_patience = 5;
constexpr auto longest_patience = 320;
constexpr auto transfers_are_remembered = 1000;

/// Notes whether a follower could take over at once.
/// @returns For how long that has been so.
timespan steady_for(const leader& self, peer_record& peer, time_point now,
                    const settings& cfg) {
  auto& x = peer.offer;
  auto keeps_up = x.log.keeps_up(peer.progress.match_index(),
                                 self.state.log.last_index(), now, cfg);
  if (!keeps_up)
    x.lags_until = now + first_patience * cfg.election_timeout;
  auto is_fit = x.priority > cfg.priority && keeps_up
                && is_voter(self.state.members(), peer.id)
                && was_heard(self, peer.id, now, cfg);
  if (!is_fit)
    x.steady_since.reset();
  else if (!x.steady_since)
    x.steady_since = now;
  return now - x.steady_since.value_or(now);
}

} // namespace

bool pace::keeps_up(index_t reached, index_t newest, time_point now,
                    const settings& cfg) {
  if (reached >= goal_) {
    goal_ = newest;
    since_ = now;
  }
  return now - since_ <= cfg.election_timeout / 2;
}

timespan priority_backoff::patience(server_id id, time_point now,
                                    const settings& cfg) const {
  auto i = by_member_.find(id);
  if (i == by_member_.end()
      || now - i->second.last
           >= transfers_are_remembered * cfg.election_timeout)
    return first_patience * cfg.election_timeout;
  return i->second.next_patience;
}

void priority_backoff::transferred(server_id id, time_point now,
                                   const settings& cfg) {
  auto next = std::min(2 * patience(id, now, cfg),
                       longest_patience * cfg.election_timeout);
  by_member_[id] = {next, now};
}

server_id preferred_successor(leader& self, priority_backoff& backoff,
                              bool is_chosen, time_point now,
                              const settings& cfg) {
  peer_record* best = nullptr;
  for (auto& [id, peer] : self.peers)
    // Commands wait during a transfer, so the successor must have just answered.
    if (steady_for(self, peer, now, cfg) >= backoff.patience(id, now, cfg)
        && now - peer.progress.last_heard() <= 2 * cfg.heartbeat_interval
        && (best == nullptr || peer.offer.priority > best->offer.priority))
      best = &peer;
  if (best == nullptr || self.transfer_in_progress || !is_settled(self)
      || self.state.log.newest_configuration().index > self.state.commit_index
      || (is_chosen && now - self.since < cfg.transfer_hold))
    return {};
  best->offer.steady_since.reset();
  backoff.transferred(best->id, now, cfg);
  return best->id;
}

succession succession_of(const leader& self,
                         const std::set<server_id>& connected, bool is_chosen,
                         bool drains, time_point now, const settings& cfg) {
  if (self.transfer_in_progress || !is_settled(self))
    return {};
  succession result;
  auto highest = drains ? 0 : cfg.priority;
  for (auto& [id, x] : self.peers) {
    auto answers = x.sleeps
                   || (drains && x.answered && !x.is_silent && x.has_state
                       && !x.is_full && was_heard(self, id, now, cfg));
    auto lags = now < x.offer.lags_until
                && x.progress.match_index() < self.state.log.last_index();
    // Commands wait until the successor has caught up, which only a drain is worth.
    auto is_near = x.progress.match_index() + cfg.max_append_entries
                     >= self.state.commit_index
                   && (drains || !lags);
    if (!answers || !is_near || x.drains || !connected.contains(id)
        || !is_voter(self.state.members(), id))
      continue;
    if (drains)
      result.last_resort.push_back(id);
    if (x.offer.priority < highest)
      continue;
    if (std::exchange(highest, x.offer.priority) < x.offer.priority)
      result.voters.clear();
    result.voters.push_back(id);
  }
  if (is_chosen && !drains)
    result.not_before = self.since + std::min(cfg.transfer_hold, longest_wait);
  return drains || highest == cfg.priority ? result : succession{};
}

} // namespace caf::raft::core
