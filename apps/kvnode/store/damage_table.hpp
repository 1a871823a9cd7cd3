#pragma once

#include "kvnode/store/kv_codec.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <set>
#include <string>
#include <vector>

namespace kvnode {

/// Names a value in the same way at all members.
struct value_name {
  std::string key{};
  /// The entry that has written it.
  version_t revision{};

  auto operator<=>(const value_name&) const = default;
};

/// How many values are damaged. `many` are more than a `damage_table` lists.
enum class damage_extent : uint8_t { none, some, many };

/// The values of a state that have failed their checksums and are not repaired yet. For any
/// thread.
class damage_table {
public:
  /// More values are not repaired one by one.
  static constexpr size_t most_listed = 256;

  void add(value_name x);

  void erase(const value_name& x);

  bool has(const value_name& x) const;

  std::vector<value_name> all() const;

  size_t size() const;

  damage_extent extent() const;

  /// Whether damaged values may be missing from the list.
  bool has_overflowed() const {
    return extent() == damage_extent::many;
  }

  /// Returns how often `add` had no room.
  uint64_t unlisted() const;

  /// All values were checked after `unlisted` had reached this number.
  void note_checked(uint64_t unlisted);

  /// A command depends on a damaged value. Its repair would come later in the log.
  std::atomic<bool> blocks_log = false;

  /// How often `erase` has found a value.
  uint64_t repaired() const;

private:
  mutable std::mutex mutex_;
  std::set<value_name> values_;
  uint64_t unlisted_ = 0;
  uint64_t checked_unlisted_ = 0;
  uint64_t repaired_ = 0;
};

/// Returns a sentence for the log. Keys are left out of it, since they may be secret.
std::string describe_damage(const value_name& x);

} // namespace kvnode
