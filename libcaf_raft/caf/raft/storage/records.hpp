#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/configuration.hpp"
#include "caf/raft/data/log_write.hpp"
#include "caf/raft/error.hpp"
#include "caf/raft/storage/log_store.hpp"
#include "caf/raft/types.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

/// The small records of a data directory, all in LMDB's main table. Numbers have
/// 64 bits and are little-endian. Each record is sealed with its key
/// (sealed.hpp), so that a record under the wrong key is detected.
///
///     format       the version of this layout
///     identity     server id, incarnation, cluster, initial configuration
///     commit       the number of the LMDB transaction that wrote last
///     journal      id of the journal, and its last block that is in LMDB;
///                  absent if there never was a journal
///     state.GROUP  term, vote, term and index of the last entry, checksum of
///                  the log
///     base.GROUP   the entry before the first one, the configuration as of it
///                  and the index of that; at first 0@0 without a configuration
///     log.GROUP    LMDB's own: the table with the entries, by index
///
/// Every group has all three of its records from its first write on.
namespace caf::raft::storage {

/// The newest version that this code reads and writes: with a journal. A
/// directory that never had a journal has version 1.
constexpr uint64_t format_version = 2;
constexpr uint64_t format_without_journal = 1;

/// Encodes configurations. The store defines no encoding of its own; nodes use
/// `wire/configuration_codec`.
struct configuration_codec {
  bytes (*encode)(const configuration& value) = nullptr;
  result_of<configuration_ptr> (*decode)(bytes_view from) = nullptr;
};

/// The record `state.GROUP`, stored with every commit that changes the group.
struct group_state {
  hard_state promise;
  /// The last entry; the base if the log is empty.
  entry_id last;
  /// The XOR of the checksums of all entries. Detects an old entry that comes
  /// back through a damaged page.
  uint64_t sum = 0;
};

/// The record `journal`. Ring 0 means that there is none.
struct journal_mark {
  uint64_t ring = 0;
  /// The number of the last block whose writes are in LMDB.
  uint64_t taken = 0;
};

/// The keys of the records that exist once.
constexpr std::string_view format_key = "format";
constexpr std::string_view identity_key = "identity";
constexpr std::string_view commit_key = "commit";
constexpr std::string_view journal_key = "journal";

/// The prefixes of a group's records. The group id follows.
constexpr std::string_view state_prefix = "state.";
constexpr std::string_view base_prefix = "base.";
constexpr std::string_view log_prefix = "log.";

std::string key_of(std::string_view prefix, group_id group);

/// Parses a key that `key_of` returned.
/// @returns `nullopt` if the key is of another kind.
std::optional<group_id> group_of(std::string_view prefix, std::string_view key);

// The decoders throw `storage_error` if the bytes are damaged.

/// Also throws if this version does not support the format.
uint64_t decode_format(bytes_view record);

bytes encode_identity(const identity& x, const configuration_codec& codec);

identity decode_identity(bytes_view record, const configuration_codec& codec);

/// @param x Without `members` if the group has no configuration of its own.
bytes encode_base(std::string_view key, const log_base& x,
                  const configuration_codec& codec);

log_base decode_base(std::string_view key, bytes_view record,
                     const configuration_codec& codec);

} // namespace caf::raft::storage
