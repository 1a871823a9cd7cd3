#pragma once

#include "caf/raft/data/founding.hpp"
#include "caf/raft/error.hpp"
#include "caf/raft/offline/found_cluster.hpp"
#include "caf/raft/types.hpp"

#include <cstdint>
#include <functional>
#include <vector>

namespace caf::raft::in_machine {

/// Returns an id for `restored_state::cluster`.
/// @param digest A hash of the state: equal exactly at members that have equal states.
constexpr cluster_id restored_cluster_id(uint64_t digest, uint64_t random) {
  return cluster_id{(digest & state_bits_of_cluster)
                    | (random & ~state_bits_of_cluster) | 1};
}

/// The state with which a new cluster begins, in place of an empty one
/// (docs/library/membership.md). The cluster forms when a majority of the initial members
/// has the same state. Give it to a node at each start until `on_joined` was called.
struct restored_state {
  /// From `restored_cluster_id`. The cluster gets exactly this id only if this member begins
  /// it, with `may_begin_alone`.
  cluster_id cluster;
  /// From `offline::first_entry`. The members agree on the highest one of those present.
  entry_id first;
  /// Returns the state of each group. For the same entry, it must be the same at all
  /// members. Called on the thread of the snapshots, and may take long.
  std::function<result_of<std::vector<offline::first_state>>(entry_id first)>
    load;
  /// Says that no other member has this state. This member then begins as the only voter,
  /// unless it hears of one that has. If two members have this and cannot reach each other,
  /// each begins a cluster.
  bool may_begin_alone = false;
  /// Called when the member belongs to a cluster and needs `load` no more, and at each
  /// later start. Called on the I/O thread; may be empty.
  std::function<void(cluster_id)> on_joined{};
};

} // namespace caf::raft::in_machine
