#pragma once

#include "kvnode/store/change_source.hpp"
#include "kvnode/store/stored_key.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>
#include <optional>
#include <set>
#include <span>

namespace kvnode {

/// One write or delete of a key. It owns the version that it has replaced,
/// `version->older`.
struct stored_change {
  stored_key* key = nullptr;
  stored_version* version = nullptr;
};

/// The history of a store: its changes in order, each with a position.
///
/// Compaction only moves the beginning of the history. The changes before it are
/// garbage, which the state takes out later, a little at a time, unless a reader
/// has pinned it. Until then `read` still gives it, so that a watch which is a little
/// behind survives a compaction. No answer to a request depends on the garbage.
///
/// Only the store's thread writes, so it reads without the lock.
class change_log {
public:
  // -- for the store's thread -------------------------------------------------

  const change_source::bounds& bounds() const {
    return bounds_;
  }

  void set_bounds(const change_source::bounds& x);

  /// The position of the first change, which may be garbage.
  uint64_t first() const {
    return first_;
  }

  /// The position of the first change that is not compacted.
  uint64_t begin() const {
    return begin_;
  }

  uint64_t end() const {
    return first_ + changes_.size();
  }

  const stored_change& at(uint64_t position) const {
    return changes_[position - first_];
  }

  /// Returns the position of the first change of this or a later revision.
  uint64_t position_of(version_t revision) const;

  /// Returns the size of the replaced values and deleted keys, and some more for each change.
  /// The same at all members.
  uint64_t bytes() const {
    return bytes_;
  }

  /// Returns the size of the names of all changes. A snapshot has the name with each change.
  uint64_t name_bytes() const {
    return name_bytes_;
  }

  /// Shows changes to readers, all at once. Without history, compacts them.
  /// @pre There is at least one.
  void append(std::span<const stored_change> xs);

  /// Forgets the changes before a revision.
  void compact(version_t revision);

  /// Keeps the changes from `begin()` on until `unpin` gets the result.
  uint64_t pin();

  /// Removes the oldest change if it is garbage and not pinned. The last `kept_bytes` of garbage
  /// stay, except for the changes before the revision `kept_from`.
  std::optional<stored_change> take_garbage(uint64_t kept_bytes = 0,
                                            version_t kept_from = {});

  // -- for all threads --------------------------------------------------------

  void unpin(uint64_t position) const;

  change_source::bounds present() const;

  /// As `present().newest`, but takes no lock.
  version_t newest() const {
    return newest_.load(std::memory_order_acquire);
  }

  /// As `change_source::read`. Calls the functions without a lock.
  /// @param owner The state that this is the history of.
  change_source::progress
  read(const kv_state& owner, version_t first,
       const std::function<void(const stored_key_change&)>& each,
       const std::function<bool()>& go_on) const;

private:
  struct group_sizes {
    uint64_t bytes = 0;
    uint64_t name_bytes = 0;
  };

  /// How many changes share an element of `groups_`.
  static constexpr uint64_t group_size = 256;

  mutable std::mutex mutex_;
  mutable std::multiset<uint64_t> pins_;
  change_source::bounds bounds_{.newest = version_t{1}};
  std::atomic<version_t> newest_{bounds_.newest};
  std::deque<stored_change> changes_;
  /// The position of `changes_.front()`.
  uint64_t first_ = 0;
  uint64_t begin_ = 0;
  uint64_t bytes_ = 0;
  /// The same for the changes before `begin_`.
  uint64_t garbage_bytes_ = 0;
  uint64_t name_bytes_ = 0;
  /// `changes_` has all changes from this revision on.
  version_t oldest_readable_{};
  /// Lets a compaction subtract from the sizes without reading each change.
  std::deque<group_sizes> groups_;
};

} // namespace kvnode
