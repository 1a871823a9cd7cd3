#pragma once

#include "caf/raft/storage/lmdb_store.hpp"
#include "caf/raft/storage/log_store.hpp"

#include <memory>

namespace caf::raft::storage {

/// Opens the log of all groups of a node: a journal for the newest batches, and
/// LMDB for the rest. A commit is one write to the journal, durable when it
/// returns. The writes are copied to LMDB later, many at a time. A batch that is
/// large, sets a new base, or might not fit into LMDB goes there directly, with
/// two flushes. If the settings ask for no journal, each commit is one of LMDB.
///
/// Locks the directory, verifies everything but the entries, and copies to LMDB
/// what an earlier process left in a journal. Everything that it finds is
/// durable. docs/internals/storage.md has the details.
/// @returns `storage_failed` with the reason if the directory is in use,
///          belongs to another server, has a newer format or is damaged, or if
///          its journal is missing, damaged or from another directory;
///          `no_space` if there is no space to create it.
result_of<std::unique_ptr<log_store>> open_log_store(const store_settings& xs);

} // namespace caf::raft::storage
