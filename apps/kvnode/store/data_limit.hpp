#pragma once

// The size of the store, and its limit (docs/operate/capacity.md). Both follow from the
// replicated state alone, so all members refuse the same writes. A change of these
// rules needs a new version of the state machine.

#include <cstdint>
#include <span>

namespace kvnode {

/// The memory of a key besides its name and value, in bytes.
constexpr uint64_t cost_of_key = 112;

/// The memory of a key's place in its lease.
constexpr uint64_t cost_of_attachment = 64;

constexpr uint64_t cost_of_lease = 192;

/// The most data that one member can hold, in bytes; zero: it has not told.
struct member_limits {
  /// Its `--max-data`.
  uint64_t max_data = 0;
  /// By the space that its disk has at present.
  uint64_t by_disk = 0;
  /// The same without the values, by its memory. Needs version 4.
  uint64_t by_memory = 0;
  /// It refuses the values of its own clients, for its disk. Needs `by_memory`.
  bool lacks_space = false;

  bool operator==(const member_limits&) const = default;
};

/// The members that have told the others that they lack space.
struct alignas(8) space_shortage {
  uint32_t members = 0;
  /// They are at least half of all. Then no member admits values, which would use up the space that
  /// these members need to free old values. Commands in the log are applied as ever.
  bool stops_values = false;
  /// The only member lacks space. It is not among `members`, and refuses values by itself.
  bool of_lone_member = false;
};

/// In bytes.
struct cluster_limits {
  /// Keys and leases do not grow beyond this size.
  uint64_t data = UINT64_MAX;
  /// The same without their values, which are on the disk.
  uint64_t memory = UINT64_MAX;
  /// The leader's `--history-bytes` counts up to this size.
  uint64_t history = UINT64_MAX;
  /// The same for the history without its values, in memory and in a checkpoint.
  uint64_t history_memory = UINT64_MAX;
  /// The records in the result of one request.
  uint64_t result = UINT64_MAX;
  space_shortage shortage{};
};

/// The smallest `max_data` and `by_memory` hold, since a member that lacks memory is killed. But
/// the disks of a minority do not count: these members merely fall behind.
cluster_limits limits_of_cluster(std::span<const member_limits> members);

/// Returns whether a member need not tell its present limits. The space on a disk
/// changes all the time, so small differences do not count.
bool is_up_to_date(const member_limits& told, const member_limits& present);

/// Returns whether a change of the size is refused. One that adds nothing never is.
constexpr bool exceeds_limit(uint64_t before, uint64_t after, uint64_t limit) {
  return after > limit && after > before;
}

/// What counts for the limits, in bytes.
struct store_size {
  uint64_t data = 0;
  uint64_t memory = 0;

  friend store_size operator+(store_size x, store_size y) {
    return {x.data + y.data, x.memory + y.memory};
  }

  friend store_size operator-(store_size x, store_size y) {
    return {x.data - y.data, x.memory - y.memory};
  }
};

/// Returns the size of something that takes this much memory, and has a value.
constexpr store_size size_with_value(uint64_t memory, uint64_t value = 0) {
  return {memory + value, memory};
}

constexpr bool exceeds_limits(store_size before, store_size after,
                              const cluster_limits& limits) {
  return exceeds_limit(before.data, after.data, limits.data)
         || exceeds_limit(before.memory, after.memory, limits.memory);
}

/// The store at one moment, for people.
struct store_usage {
  uint64_t keys = 0;
  uint64_t leases = 0;
  uint64_t data_bytes = 0;
  uint64_t history_bytes = 0;
  /// As `cluster_limits::data`.
  uint64_t limit = UINT64_MAX;
  /// The writes that this process has refused for the limit.
  uint64_t refusals = 0;
  /// Neither the size nor the limit has changed since the last of them.
  bool is_refusing = false;
  /// The keys that this process has written and deleted, also while it replayed its log.
  uint64_t puts = 0;
  uint64_t deletes = 0;
  /// As `store_size::memory`, and `cluster_limits::memory`.
  uint64_t memory_bytes = 0;
  uint64_t memory_limit = UINT64_MAX;
  space_shortage shortage{};
};

} // namespace kvnode
