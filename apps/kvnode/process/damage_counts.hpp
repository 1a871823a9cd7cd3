#pragma once

#include "kvnode/store/damage_table.hpp"

#include <caf/raft/admin/reporter.hpp>

#include <atomic>
#include <cstdint>
#include <functional>

namespace kvnode {

/// The results of the searches for damage on the disk. For any thread.
struct damage_counts {
  std::atomic<uint64_t> scrubs = 0;
  /// How often damage was found on a disk that was intact before.
  std::atomic<uint64_t> found = 0;
  std::atomic<bool> is_damaged = false;
  /// When files were last set aside, in seconds since 1970; zero if never.
  std::atomic<int64_t> last_repair = 0;
};

/// Returns those of this process.
damage_counts& damage_so_far();

/// As in `damage_table`.
struct value_damage {
  uint64_t damaged = 0;
  damage_extent extent = damage_extent::none;
  uint64_t repaired = 0;
};

/// Reports them, and the damaged values of the store.
caf::raft::admin::reporter
damage_reporter(const std::function<value_damage()>& values = [] {
  return value_damage{};
});

} // namespace kvnode
