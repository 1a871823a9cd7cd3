#pragma once

#include "caf/raft/types.hpp"

#include <cstdint>
#include <vector>

namespace caf::raft {

/// Knows how many bytes the records in any part of a log have, without reading them.
///
/// Neighbours that together have at most `run_bytes` count as equally large. So an answer is
/// wrong by less than that at each end of the part, and a gigabyte takes at most 512 KiB of memory.
/// Entries that were never added count as empty.
class log_sizes {
public:
  static constexpr uint64_t run_bytes = 64 << 10;

  /// @pre `index` is after all entries that were added and not removed.
  void add(index_t index, uint64_t bytes);

  /// Forgets the entries from `first` on.
  void remove_from(index_t first);

  /// Forgets the entries up to `last`.
  void remove_up_to(index_t last);

  /// Returns the bytes of the entries after `base` up to `last`.
  /// @pre `base <= last`
  uint64_t bytes_between(index_t base, index_t last) const;

  /// Returns how many entries, from `last` backwards, have at most this many bytes together.
  uint64_t entries_within(uint64_t bytes, index_t last) const;

private:
  /// The end of a run, and the bytes up to there.
  struct mark {
    index_t index;
    uint64_t total;
  };

  uint64_t total_at(index_t index) const;

  /// Empty, or the place before the first run and then the end of each.
  std::vector<mark> marks_;
};

} // namespace caf::raft
