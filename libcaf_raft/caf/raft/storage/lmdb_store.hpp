#pragma once

#include "caf/raft/storage/directory.hpp"
#include "caf/raft/storage/file.hpp"
#include "caf/raft/storage/group_log.hpp"
#include "caf/raft/storage/lmdb.hpp"
#include "caf/raft/storage/log_store.hpp"
#include "caf/raft/storage/page_guard.hpp"
#include "caf/raft/storage/records.hpp"
#include "caf/raft/storage/storage_error.hpp"

#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>

namespace caf::raft::storage {

struct store_settings {
  /// Created if it is missing.
  std::string directory;

  server_id id;

  /// Random, not zero. Identifies the directory if this is its first use;
  /// otherwise ignored.
  incarnation_t incarnation;

  configuration_codec codec;

  /// The maximum size of the log in bytes. Costs only address space.
  size_t map_size = size_t{64} << 30;

  /// How much free space to reserve ahead of need, in bytes.
  size_t reserve_bytes = 64 << 20;

  /// So many groups get a table of their own, which is the fastest and which
  /// earlier releases can read. All others share one: each table adds to the cost
  /// of every transaction.
  unsigned own_tables = 8;

  /// The size of the journal in bytes; zero for none. A journal of another size
  /// is replaced.
  size_t journal_bytes = 0;

  /// As in `node_settings`.
  std::function<uint64_t()> max_log_bytes{};

  /// Whether a directory of another id is taken over, with a new incarnation, if it has
  /// never belonged to a cluster. Otherwise it is refused.
  bool takes_unformed = false;

  /// Whether to keep a `member_note` beside the log.
  bool notes_members = false;

  /// Called by `log_store::bootstrap` when the cluster is durable.
  std::function<void(cluster_id)> on_bootstrap{};
};

/// Returns how many bytes of records certainly fit if this much space is
/// reserved. LMDB needs some of it for itself.
size_t space_for_records(size_t reserved);

/// The logs of all groups of a node in one LMDB environment. Functions that are
/// named as in `log_store` do the same, but throw `storage_error`. After a write
/// has thrown anything but `no_space`, the state on disk is unknown, and the
/// object must not be used again.
///
/// A commit costs one flush. The flush makes all earlier commits durable; the
/// commit itself is then atomic, but may still be lost with the power.
/// docs/internals/storage.md explains why, and describes the files.
class lmdb_store {
public:
  /// Locks the directory and verifies everything but the entries. Everything
  /// that it finds is durable. The text of an error calls the directory "it".
  explicit lmdb_store(const store_settings& settings);

  /// The absolute path of the directory.
  const std::string& path() const {
    return dir_.path();
  }

  /// Whether the log is still at that path. If not, the files there are somebody else's.
  bool is_in_place() const {
    return !data_.has_lost_its_name();
  }

  const identity& owner() const {
    return records_.owner;
  }

  /// All groups that were written to and not dropped.
  const std::map<group_id, group_log>& groups() const {
    return records_.groups;
  }

  journal_mark mark() const {
    return records_.mark.value_or(journal_mark{});
  }

  /// Moves the logs of all but `own_tables` groups to the shared table, each in
  /// one commit. A log that is damaged or does not fit into the reserved space
  /// stays in its table. Durable when this returns.
  /// @pre There is no reader yet.
  void share_tables();

  /// Stores the cluster and its initial configuration, as one commit.
  void bootstrap(cluster_id cluster, configuration_ptr initial);

  void store_founding(bytes record);

  /// @param mark Is stored in the same transaction.
  void commit(std::span<const log_write> batch,
              const std::optional<journal_mark>& mark = std::nullopt);

  void sync();

  bool use_newest_format() {
    least_format_ = format_version;
    return records_.format < format_version;
  }

  /// Does not sync.
  recovered_log recover(group_id group, size_t max_recent_bytes);

  /// Reads the newest commit, as `log_store::read` does. Any thread may call
  /// this, concurrently with the writer.
  entries read(group_id group, index_t first, index_t last,
               size_t max_bytes) const;

  size_t free_space() const;

  /// Like `free_space`, but without the pages that compaction freed: they may be too
  /// scattered for entries that need several adjacent pages.
  size_t contiguous_space() const;

  /// How much of that space so many entries may need besides their records.
  size_t slack_for(size_t entries) const;

  bool reclaim_space();

  void raise_reserve(size_t bytes);

  void raise_limit(size_t bytes);

  /// Whether a write has met a page that is not as it was written.
  bool has_met_damage() const {
    return pages_.has_seen_change();
  }

private:
  /// Replaces the records of the owner.
  void store_owner(identity next);

  using table_set = std::set<lmdb::table>;

  /// Opens LMDB, also for a second time, and reads the small records.
  void load();

  /// Stores all of a write but its new entries.
  /// @param tables Gets the table of a new group.
  void prepare(lmdb::transaction& txn, group_log& log, const log_write& x,
               table_set& tables);

  /// Stores a record of the main table.
  void put(lmdb::transaction& txn, std::string_view key, bytes_view value);

  void erase(lmdb::transaction& txn, std::string_view key);

  void store_format(lmdb::transaction& txn, uint64_t format, journal_mark mark);

  /// Runs `f` in a write transaction and commits it.
  /// @param bytes How much it adds.
  template <class F>
  void write(size_t bytes, F f);

  /// Decides whether a transaction has failed only for lack of space.
  bool is_merely_full(const storage_error& why, size_t bytes);

  /// How many bytes are set aside for copies of the pages of groups.
  size_t for_groups() const;

  /// How much of the reserved space holds no records.
  size_t overhead() const;

  /// How many bytes are reserved after the last page. Writing there needs no free
  /// blocks.
  size_t reserved() const;

  /// Reserves more space. Only between two transactions: zeros written during
  /// one could overwrite its pages.
  /// @returns False if the disk is full.
  bool reserve(size_t bytes);

  store_settings settings_;
  /// The size beyond which nothing is reserved. The last tenth of the map is kept
  /// for transactions that free space.
  uint64_t limit_ = settings_.map_size / 10 * 9;
  /// The file may have this size whatever `max_log_bytes` says.
  uint64_t granted_size_ = 0;
  // Members are destroyed in reverse order: LMDB must be closed before all
  // other descriptors of its files, and the directory must stay locked until
  // then.
  directory dir_;
  file data_;
  page_guard pages_{data_};
  lmdb::environment env_;
  lmdb::table main_ = 0;
  /// The writer locks this to change the groups, other threads to read them.
  mutable std::mutex groups_mutex_;
  /// As of the newest commit, except for `tables`, `commit` and `parts`.
  main_records records_;
  /// All tables, with the main one, and the size of their pages.
  table_set tables_;
  size_t table_bytes_ = 0;
  bool has_shared_logs_ = false;
  /// The next commit raises the format to this one.
  uint64_t least_format_ = 0;
  /// The end of the reserved space in `data_`.
  uint64_t reserved_end_ = 0;
  /// False while the newest transaction is not durable.
  bool is_synced_ = true;
};

} // namespace caf::raft::storage
