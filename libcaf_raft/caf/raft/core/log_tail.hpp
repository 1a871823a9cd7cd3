#pragma once

#include "caf/raft/configuration.hpp"
#include "caf/raft/data/durable.hpp"
#include "caf/raft/data/log_write.hpp"
#include "caf/raft/entry.hpp"
#include "caf/raft/types.hpp"

#include <cstddef>
#include <deque>
#include <list>
#include <optional>
#include <span>
#include <vector>

namespace caf::raft::core {

/// A number of entries, and the size of their records.
struct batch_size {
  size_t count = 0;
  size_t bytes = 0;
};

/// What is known about a log without reading it: the terms of all retained
/// entries as runs, the newest entries themselves, the configurations, and how
/// much is durable. It answers every question of log matching without I/O
/// (§3.5).
///
/// It also numbers the writes for the log actor. An entry is durable only when
/// the write that put it at its current place is stored. Index and term do not
/// show that: an entry can be truncated and come back while the queue of the
/// log actor drains.
///
/// It moves from role to role, and is used by one thread only.
class log_tail {
public:
  /// About the memory of an entry beside its record: its handle, and its share of
  /// the frame that has brought it.
  static constexpr size_t entry_overhead = 256;

  /// The contents of the log when it was opened; all of it is durable.
  struct contents : detail::log_contents {
    /// How much memory the entries may take that stay after they are durable.
    size_t max_recent_bytes = 8 << 20;
  };

  /// An empty log with a base of 0@0 and a configuration without members.
  log_tail() = default;

  /// @pre `xs.recent` is empty or ends at `xs.last_index`; the first term
  ///      starts right after the base; `base_configuration` is not null.
  explicit log_tail(contents xs);

  // -- queries ----------------------------------------------------------------

  /// The entry before the first one: 0@0, or the last entry that was compacted
  /// or replaced by a snapshot.
  entry_id base() const {
    return base_;
  }

  index_t first_index() const {
    return base_.index + 1;
  }

  /// Equal to the base's index if the log is empty.
  index_t last_index() const {
    return last_index_;
  }

  entry_id last() const;

  /// Returns the term of an entry, the base included; empty if the log does not
  /// have it.
  std::optional<term_t> term_at(index_t index) const;

  /// Whether the log has this entry, the base included (§3.5).
  bool has(entry_id id) const;

  /// Returns the last entry, the base included, that has at most this index and
  /// at most this term; the base if there is none. Leader and follower both use
  /// it for the term-aware hint: a conflict of any length is resolved in at
  /// most one round trip per term.
  entry_id last_not_above(entry_id bound) const;

  /// Returns the newest configuration in the log, committed or not (§4.1); the
  /// one as of the base if the log has none.
  const placed_configuration& newest_configuration() const {
    return configurations_.back();
  }

  /// Returns the newest configuration at or before `index`.
  const placed_configuration& configuration_at(index_t index) const;

  // -- changes ----------------------------------------------------------------

  /// Returns a number for the next write.
  write_id next_write() {
    return ++newest_write_;
  }

  /// Returns the last number that `next_write` gave out.
  write_id newest_write() const {
    return newest_write_;
  }

  /// Returns the last write that is stored; all before it are stored, too.
  write_id stored_write() const {
    return stored_;
  }

  /// Appends entries.
  /// @param with The write that stores them: a number from `next_write` that is
  ///             not stored yet. Writes must not go back; several appends may
  ///             share one.
  /// @pre The entries follow `last_index()` without gaps, their terms do not go
  ///      back, and entries of the kind `configuration` have theirs attached.
  void append(std::span<const entry> xs, write_id with);

  void append(const entries& xs, write_id with) {
    append(std::span{xs}, with);
  }

  /// Removes all entries from `from` on, and the configurations among them.
  /// Does nothing if the log ends before `from`.
  /// @pre `from` is after the base.
  void truncate(index_t from);

  /// Removes all entries up to `last`, which becomes the base (§5.1).
  /// @pre `last` is in the log, the base included, and durable.
  /// @returns The new base, for the write that stores it.
  log_base compact(index_t last);

  /// Replaces the whole log by an empty one that starts after a snapshot
  /// (§5.2). The base counts as an entry: it is durable when the write is
  /// stored.
  /// @param with As for `append`.
  void reset(const log_base& base, write_id with);

  /// The log actor has stored all writes up to this one, including those
  /// without entries. Ignored if a later write is known to be stored.
  void stored(const durable<write_id>& up_to);

  /// Returns the last index up to which all entries are durable.
  index_t durable_index() const {
    return unstored_.empty() ? last_index_ : unstored_.front().first - 1;
  }

  /// Of all entries in the log, in memory or not.
  const log_sizes& sizes() const {
    return sizes_;
  }

  // -- the newest entries -----------------------------------------------------

  /// Returns entries from memory, without gaps.
  /// @param last Not included; at most `last_index() + 1`.
  /// @param max_bytes The limit for the size of the records. If `first < last`,
  ///                  at least one entry is returned, whatever its size.
  /// @returns Empty optional if `first` is not in memory: read it from the log
  ///          then.
  /// @note Entries stay in memory until they are durable, however many these
  ///       are.
  std::optional<entries> recent(index_t first, index_t last, size_t max_bytes,
                                size_t max_entries) const;

  /// Like `recent`, without copying the entries.
  std::optional<batch_size> extent_of(index_t first, index_t last,
                                      size_t max_bytes) const;

private:
  /// The entries from `first` on were last written by `write`.
  struct unstored {
    index_t first;
    write_id write;
  };

  /// Drops compacted entries from memory, and durable ones beyond the limit.
  void forget_old_entries();

  entry_id base_;
  /// The first entry of each term, in order: both terms and indexes ascend.
  std::vector<entry_id> term_starts_;
  index_t last_index_;
  /// Starts with the one as of the base, so it is never empty.
  std::vector<placed_configuration> configurations_{
    {index_t{}, std::make_shared<configuration>()}};
  log_sizes sizes_;
  /// The end of the log: contiguous, up to `last_index_`.
  std::deque<entry> recent_;
  size_t recent_bytes_ = 0;
  size_t max_recent_bytes_ = 8 << 20;
  /// The end of the log that is not durable, in segments: both indexes and
  /// writes ascend.
  std::list<unstored> unstored_;
  write_id newest_write_;
  write_id stored_;
};

} // namespace caf::raft::core
