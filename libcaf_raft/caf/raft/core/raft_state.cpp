#include "caf/raft/core/raft_state.hpp"

#include "caf/raft/assert.hpp"
#include "caf/raft/core/membership.hpp"
#include "caf/raft/core/snapshots.hpp"

#include <algorithm>
#include <utility>

namespace caf::raft::core {

raft_state next_state(raft_state from, term_t term, tenure_id tenure) {
  CAF_RAFT_ASSERT(term >= from.term);
  if (term > from.term) {
    from.term = term;
    from.voted_for = server_id{};
    from.leader = server_id{};
  }
  from.tenure = tenure;
  return from;
}

tenure_start start_tenure(raft_state from, role_kind wanted, term_t term,
                          tenure_id tenure, const snapshot_head_ptr& snapshot) {
  auto enters_term = term != from.term;
  tenure_start result;
  result.state = next_state(std::move(from), term, tenure);
  auto& state = result.state;
  // The snapshot comes first: this member may not be a voter in its
  // configuration.
  if (snapshot != nullptr)
    if (auto write = install_found(state, snapshot)) {
      result.writes.push_back(std::move(*write));
      result.is_log_replaced = true;
    }
  auto campaigns = wanted == role_kind::pre_candidate
                   || wanted == role_kind::candidate;
  result.role = campaigns && !may_campaign(state) ? role_kind::follower
                                                  : wanted;
  if (result.role == role_kind::leader)
    state.blocks_a_voter = false;
  // The vote comes before the term is stored: one write contains both.
  if (result.role == role_kind::candidate)
    state.voted_for = state.me.id;
  if (enters_term) {
    auto write = state.next_write();
    write.state = state.state();
    result.term_write = write.number;
    result.writes.push_back(std::move(write));
  }
  return result;
}

timespan random_timeout(const settings& cfg, uint64_t draw) {
  CAF_RAFT_ASSERT(cfg.election_timeout > timespan::zero());
  auto jitter = cfg.election_jitter.value_or(cfg.election_timeout);
  if (jitter == timespan::zero())
    return cfg.election_timeout;
  auto range = static_cast<uint64_t>(jitter.count());
  return cfg.election_timeout
         + timespan{static_cast<timespan::rep>(draw % range)};
}

bool advance_commit(raft_state& self, index_t to) {
  to = std::min(to, self.log.last_index());
  if (to <= self.commit_index)
    return false;
  self.commit_index = to;
  return true;
}

index_t applicable_index(const raft_state& self) {
  return std::min(self.commit_index, self.log.durable_index());
}

bool may_campaign(const raft_state& self) {
  auto votes = [&](const configuration& conf) {
    return is_voter(conf, self.me.id) && names(conf, self.me);
  };
  auto& newest = self.log.newest_configuration();
  if (votes(*newest.value))
    return true;
  if (!self.blocks_a_voter)
    return false;
  if (names(*newest.value, self.me)
      && find_member(*newest.value, self.me.id)->promote)
    return true;
  return newest.index > self.commit_index
         && votes(*self.log.configuration_at(newest.index - 1).value);
}

} // namespace caf::raft::core
