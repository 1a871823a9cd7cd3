#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/configuration.hpp"
#include "caf/raft/data/log_write.hpp"
#include "caf/raft/entry.hpp"
#include "caf/raft/error.hpp"
#include "caf/raft/types.hpp"

#include <memory>
#include <span>
#include <vector>

namespace caf::raft::storage {

/// The member that owns a data directory.
struct identity {
  server_id id;
  incarnation_t incarnation;
  /// Unset until the member belongs to a cluster.
  cluster_id cluster;
  /// The initial configuration; null until the member belongs to a cluster.
  configuration_ptr initial;
  /// See `log_store::store_founding`.
  bytes founding{};
};

/// The log of one group, as found when it was opened.
struct recovered_log : detail::log_contents {
  hard_state state;

  /// Takes note of the next entry, but does not add it to `recent`.
  void add(const entry& x) {
    if (term_starts.empty() || term_starts.back().term != x.term())
      term_starts.push_back(x.id());
    if (x.configuration())
      configurations.push_back({x.index(), x.configuration()});
    sizes.add(x.index(), x.record().size());
  }
};

/// Returns the size of the records that these writes append.
size_t appended_bytes(std::span<const log_write> batch);

/// The durable log of all groups of a node. There is an implementation with
/// LMDB and a simulated one. Calls other than `read` must not overlap, and `sync` must run on the
/// thread of the commits before it.
///
/// A commit is atomic, but it may become durable only with the next one: see
/// `durable_commits`.
class log_store {
public:
  virtual ~log_store() = default;

  virtual const identity& owner() const = 0;

  /// Stores the cluster and its initial configuration; durable when this
  /// returns. The server id and the incarnation never change afterwards.
  virtual result_of<done>
  bootstrap(cluster_id cluster, configuration_ptr initial) = 0;

  /// Replaces the promises that the member has made while its cluster is founded; durable
  /// when this returns. An empty record removes them.
  virtual result_of<done> store_founding(bytes record) = 0;

  /// All groups that were written to and not dropped.
  virtual std::vector<group_id> groups() const = 0;

  /// Reads and verifies the log of a group. Everything it returns is durable.
  /// @returns `storage_failed` if an entry is missing or fails its checksum.
  virtual result_of<recovered_log>
  recover(group_id group, size_t max_recent_bytes) = 0;

  /// Stores a batch in one transaction.
  /// @returns `no_space` if there is no free space: nothing of the batch was
  ///          stored, older data is intact, and the same batch may be committed
  ///          again. `storage_failed`: the state on disk is unknown, and the
  ///          process must stop.
  virtual result_of<done> commit(std::span<const log_write> batch) = 0;

  /// How many calls of `commit` on this object are durable. Writes made while
  /// the store was opened do not count.
  virtual uint64_t durable_commits() const = 0;

  /// Makes all commits durable. Does nothing if they are.
  /// @returns `storage_failed` as above.
  virtual result_of<done> sync() = 0;

  /// Whether damage to the newest commit would pass for an interrupted write.
  virtual bool needs_seal() const {
    return false;
  }

  /// Records that the newest commit is complete. Costs a flush.
  /// @returns As `commit`.
  virtual result_of<done> seal() {
    return done{};
  }

  /// Whether the log can still be found in the data directory.
  virtual bool is_in_place() const {
    return true;
  }

  /// Writes the files beside the log again if somebody has removed them.
  /// @returns As `commit`.
  virtual result_of<done> restore_removed_files() {
    return done{};
  }

  /// Lets later commits use a format that 0.2.0 cannot open.
  /// @returns Whether files of an older format are affected.
  virtual bool use_newest_format() {
    return false;
  }

  /// How many bytes of records fit into the file without new blocks from the
  /// disk: into reserved space and into pages that compaction freed.
  virtual size_t free_space() const = 0;

  /// Reserves more free space if there is less than the settings ask for, a
  /// small step at a time.
  /// @returns True if enough is reserved, or if no more can be. False: call
  ///          again when there is time.
  virtual bool reclaim_space() = 0;

  /// Makes `reclaim_space` reserve enough for this many bytes of records, if the
  /// settings ask for less. That holds until the store is closed, and within
  /// `max_log_bytes`.
  virtual void raise_reserve(size_t) {
    // nop
  }

  /// Lets the file exceed `max_log_bytes` by as much as it takes to have this many
  /// bytes free now, unless that would more than double it. Call `raise_reserve` first.
  virtual void raise_limit(size_t) {
    // nop
  }

  /// Reads entries from `first` on. Any thread may call this at any time.
  /// @param last      The end of the range, exclusive.
  /// @param max_bytes Limits the total size of the records. At least one entry
  ///                  is returned.
  /// @returns One or more entries, in order and without a gap; fewer than
  ///          requested if the log ends before `last`. `compacted` if `first`
  ///          is not in the log; `storage_failed` if an entry fails its
  ///          checksum.
  /// @note Configuration entries have their configuration attached.
  virtual result_of<entries> read(group_id group, index_t first, index_t last,
                                  size_t max_bytes) const = 0;
};

} // namespace caf::raft::storage
