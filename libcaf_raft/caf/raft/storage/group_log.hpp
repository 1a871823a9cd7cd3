#pragma once

#include "caf/raft/entry.hpp"
#include "caf/raft/storage/lmdb.hpp"
#include "caf/raft/storage/log_store.hpp"
#include "caf/raft/storage/records.hpp"

#include <cstddef>

/// Operations on the log of one group within a transaction. All functions throw
/// `storage_error`.
namespace caf::raft::storage {

/// Makes the log begin after `base`. If the log has exactly this entry, the
/// entries up to it are removed, otherwise all entries. Does nothing if `base`
/// is the current base.
/// @pre `base` is not below the current base.
void begin_after(lmdb::transaction& txn, group_log& log, const log_base& base);

/// Removes the entries from `from` on. Does nothing if the log ends before
/// that.
/// @pre `from` is above the base.
void truncate(lmdb::transaction& txn, group_log& log, index_t from);

/// Appends entries.
/// @pre They follow `log.state.last` without a gap.
void append(lmdb::transaction& txn, group_log& log, const entries& xs);

/// Verifies a log that has a table of its own, copies it to its section of `shared`,
/// and removes that table.
void move_log(lmdb::transaction& txn, const group_log& log, lmdb::table shared,
              const configuration_codec& codec);

/// Copies entries into one block of memory, which they share, and verifies
/// them.
/// @param txn       Reset before the entries are verified: that may take a
///                  while, and LMDB cannot reuse pages that a reader holds.
/// @param last      Exclusive.
/// @param max_bytes As for `log_reader::read`, which also lists the errors.
entries copy_entries(lmdb::transaction& txn, group_id group, lmdb::section from,
                     index_t first, index_t last, size_t max_bytes,
                     const configuration_codec& codec);

/// Reads the whole log and verifies everything that can be verified.
/// @param txn A read transaction. There must be no commit meanwhile.
recovered_log recover_log(lmdb::transaction& txn, const group_log& log,
                          size_t max_recent_bytes,
                          const configuration_codec& codec);

} // namespace caf::raft::storage
