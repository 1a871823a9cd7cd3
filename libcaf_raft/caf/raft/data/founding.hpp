#pragma once

// What the initial members tell each other, and store, while they agree on a new cluster
// (cluster/founding.hpp).

#include "caf/raft/configuration.hpp"
#include "caf/raft/types.hpp"

#include <cstdint>
#include <optional>
#include <vector>

namespace caf::raft {

/// Identifies the state with which a cluster begins. None stands for the empty state.
using first_state_id = number<struct first_state_id_tag>;

/// Clusters that begin with the same restored state have these bits of their ids in
/// common. So a member can tell by its id whether a running cluster has begun with its state.
inline constexpr uint64_t state_bits_of_cluster = 0xffff'ffff'ff00'0000;

/// @param restored The id of a cluster that begins with a restored state.
constexpr first_state_id state_of_cluster(cluster_id restored) {
  return first_state_id{(restored.value & state_bits_of_cluster) | 1};
}

/// One attempt to found a cluster. Later attempts compare greater.
struct founding_ballot {
  /// Zero before the first attempt.
  uint64_t round = 0;
  /// The directory of the member that makes the attempt.
  incarnation_t owner{};

  auto operator<=>(const founding_ballot&) const = default;
};

/// A cluster that may come into being.
struct proposed_cluster {
  founding_ballot number{};
  cluster_id cluster{};
  configuration initial{};
  /// The entry that stands for the restored state; 0@0 if the cluster begins empty.
  entry_id first{};

  first_state_id state() const {
    return first.index ? state_of_cluster(cluster) : first_state_id{};
  }

  bool operator==(const proposed_cluster&) const = default;
};

/// What a member has stored about the founding of its cluster.
struct founding_record {
  /// The member accepts no proposal of an earlier ballot.
  founding_ballot promised{};
  /// The newest proposal that it has accepted for each list of members and first state with
  /// which it was started. A start with other options must not make it forget one.
  std::vector<proposed_cluster> accepted{};

  bool operator==(const founding_record&) const = default;
};

/// The part of a `founding_record` that concerns the member's present list and state.
struct founding_report {
  first_state_id state{};
  founding_ballot promised{};
  std::optional<proposed_cluster> accepted{};
  /// The least entry that may stand for its restored state.
  entry_id first{};

  bool operator==(const founding_report&) const = default;
};

} // namespace caf::raft
