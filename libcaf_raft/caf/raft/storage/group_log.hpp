#pragma once

#include "caf/raft/entry.hpp"
#include "caf/raft/storage/lmdb.hpp"
#include "caf/raft/storage/log_store.hpp"
#include "caf/raft/storage/page_guard.hpp"
#include "caf/raft/storage/records.hpp"

#include <cstddef>

/// Operations on the log of one group within a transaction. All functions throw
/// `storage_error`.
namespace caf::raft::storage {

/// Returns the name of the table that has the entries of this log.
std::string table_name(const group_log& log);

/// Checks the pages of a range of entries, before they are read or removed.
void check_entries(page_guard& pages, const group_log& log, index_t first = {},
                   index_t last = index_t{UINT64_MAX});

/// Removes all entries, but leaves the state as it is.
void clear(lmdb::transaction& txn, page_guard& pages, const group_log& log);

/// Makes the log begin after `base`, and removes the entries up to it. If the log has
/// another entry in its place, all entries are removed; a damaged one counts as the same.
/// Does nothing if `base` is the current base.
/// @pre `base` is not below the current base.
void begin_after(lmdb::transaction& txn, page_guard& pages, group_log& log,
                 const log_base& base);

/// Removes the entries from `from` on. Does nothing if the log ends before
/// that.
/// @pre `from` is above the base.
void truncate(lmdb::transaction& txn, page_guard& pages, group_log& log,
              index_t from);

/// Appends entries.
/// @pre They follow `log.state.last` without a gap.
/// @param packs Several may share a value (record_packs.hpp).
void append(lmdb::transaction& txn, group_log& log, std::span<const entry> xs,
            bool packs);

/// Verifies a record, and attaches its configuration if it has one.
/// @param owner Keeps the record in memory; null if the entry is only looked at.
entry parse_entry(group_id group, index_t index, bytes_view record,
                  const configuration_codec& codec,
                  std::shared_ptr<const void> owner = nullptr);

/// The error for an entry that the log does not have.
failure not_available(group_id group, index_t index, const std::string& reason);

/// Copies entries of the newest commit into one block of memory, which they share,
/// and verifies them. LMDB only keeps their pages from being reused.
/// @param data      The file of `env`.
/// @param last      Exclusive.
/// @param max_bytes As for `log_store::read`, which also lists the errors.
entries copy_entries(const lmdb::environment& env, const file& data,
                     const group_log& log, index_t first, index_t last,
                     size_t max_bytes, const configuration_codec& codec);

/// Reads the whole log and verifies everything that can be verified. There must be
/// no commit meanwhile.
/// @pre Its pages were checked.
recovered_log recover_log(const lmdb::environment& env, const file& data,
                          const group_log& log, size_t max_recent_bytes,
                          const configuration_codec& codec);

} // namespace caf::raft::storage
