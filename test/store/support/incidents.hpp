#pragma once

// Long faults that strike all members, or the only good copy, while clients work.

#include "store/support/comparing_cluster.hpp"

#include <cstdint>

namespace kvnode::testing {

enum class incident : uint8_t {
  /// All disks are full. A lease that nobody renews must still end in time.
  full_disks,
  /// All disks stall for longer than the leases of the clients.
  stalled_disks,
  /// All machines lose power, again and again.
  blackouts,
  /// The snapshot that a member needs is damaged at the leader, which must not end.
  damaged_snapshot,
  /// The same for an entry.
  damaged_entry,
  /// A leader has diverged, and sends its state to a member that was away. No member with
  /// the right state may be rebuilt.
  disputed_copy,
  /// See `rot_all_disks`.
  rotten_disks,
  /// See `rot_end_of_journal`.
  rotten_journal,
  /// A value rots on a follower's disk. It must get that value from the others, and nothing else.
  rotten_value,
};

inline constexpr uint64_t number_of_incidents = 9;

/// Returns the settings that the incident needs.
store_options options_for(incident x);

/// Runs the incident, and repairs what the members cannot.
/// @pre No other fault is under way.
void go_through(incident x, comparing_cluster& in);

} // namespace kvnode::testing
