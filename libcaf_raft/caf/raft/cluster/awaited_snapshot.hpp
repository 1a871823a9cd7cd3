#pragma once

#include "caf/raft/status.hpp"

#include <algorithm>
#include <optional>

namespace caf::raft {

/// Returns whether a member has to wait until its leader has taken a snapshot. Only machines
/// with checkpoints keep none ready.
inline bool awaits_snapshot(const status& leader, server_id id) {
  auto peer = std::ranges::find(leader.peers, id, &peer_status::id);
  auto& sent = leader.symptoms.snapshots_sent;
  return peer != leader.peers.end() && peer->state == "snapshot"
         && std::ranges::count(sent, id, &snapshot_transfer::to) == 0;
}

/// Returns how much of that snapshot exists, if it has begun.
inline std::optional<uint64_t> awaited_snapshot_bytes(const status& leader,
                                                      server_id id) {
  return awaits_snapshot(leader, id) ? leader.symptoms.snapshot_bytes
                                     : std::nullopt;
}

} // namespace caf::raft
