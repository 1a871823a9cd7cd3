#pragma once

#include "caf/raft/configuration.hpp"

#include <algorithm>

namespace caf::raft {

/// Returns whether the operator takes the member with this directory for a voter, although it
/// cannot yet stand in for another voter. No health check may pass then.
inline bool awaits_vote(const configuration& all, server_id id,
                        incarnation_t directory) {
  auto own = std::ranges::find(all.members, id, &member::id);
  if (own == all.members.end())
    return false;
  auto is_incoming = std::ranges::count(all.voters, id) > 0;
  auto is_outgoing = std::ranges::count(all.outgoing, id) > 0;
  // A learner with `leave` is a voter that has lost its directory during a replacement.
  if (!is_incoming && !is_outgoing)
    return own->promote || own->leave;
  return own->incarnation != directory
         || (!is_outgoing && !all.outgoing.empty());
}

} // namespace caf::raft
