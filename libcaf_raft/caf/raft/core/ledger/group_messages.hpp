#pragma once

#include "caf/raft/core/ledger/channels.hpp"
#include "caf/raft/core/ledger/inbox.hpp"

#include <algorithm>

namespace caf::raft::core {

/// Returns a number that no other pair of a cluster and a group has, save by a chance of
/// one in 2^64: cluster ids are random.
inline group_life life_of(cluster_id cluster, group_id group) {
  constexpr uint64_t odd = 0x9e3779b97f4a7c15;
  return group_life{std::max<uint64_t>(cluster.value + group.value * odd, 1)};
}

/// The part of the ledger for messages between groups.
struct group_messages {
  /// An `op::hold` that has not ended.
  struct hold {
    /// The entry that has opened its session.
    entry_id since{};
    /// Every backup contains its own hold, which must not count after a restore.
    group_life life{};
  };

  channels sent;
  inbox received;
  std::map<cut_id, hold> holds;
  /// The last hold, until the group takes a message or an acknowledgment.
  cut_id last_cut;
  /// From `op::summarize`. Ids say nothing in another cluster, so these count in one life.
  successors restored;
  group_life restored_in;

  bool is_replaced(group_life life, named_sender x) const {
    auto i = restored.find(x.address);
    return restored_in == life && i != restored.end() && x.id < i->second;
  }

  bool is_held(group_life life) const {
    return std::ranges::any_of(holds,
                               [=](auto& x) { return x.second.life == life; });
  }

  /// Returns whether the state of this group may depend on that of another.
  bool has_exchanged() const {
    return sent.total().has_route || !received.all().empty();
  }

  bool is_used() const {
    return sent.has_sent() || has_exchanged() || !holds.empty() || last_cut
           || restored_in;
  }
};

} // namespace caf::raft::core
