#pragma once

#include "kvnode/store/kv_requests.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace kvnode {

class kv_state;

/// Counting so many keys of the newest revision is one step (`transaction_limits`).
constexpr uint64_t keys_of_step = 32;

/// Counts the keys of a range at any revision, at no cost to writes.
///
/// Each page of etcd's lists says how many keys are left, so counting them all would make a
/// list quadratic. But the count of a range at a revision never changes. The counter remembers
/// recent counts, and derives the next one from the keys and changes that lie between.
///
/// No result depends on what it remembers, but the steps do. So only queries may use it.
class range_counter {
public:
  /// Without a similar count to go by, this costs a step for each key of the range or for
  /// each change since the revision, whichever is less.
  /// @param state    The same in all calls, and without uncommitted changes.
  /// @param revision Not compacted, and not zero.
  /// @param steps    Is raised by the cost.
  /// @pre Neither name of the range is empty.
  uint64_t count(const kv_state& state, const key_range& keys,
                 version_t revision, uint64_t& steps);

  /// Takes note of a count that is likely to be close to a later one.
  void remember(const key_range& keys, version_t revision, uint64_t count);

private:
  struct known_count {
    std::string from;
    std::string end;
    version_t revision;
    uint64_t count = 0;

    bool operator==(const known_count&) const = default;
  };

  /// The newest comes last.
  std::vector<known_count> known_;
};

} // namespace kvnode
