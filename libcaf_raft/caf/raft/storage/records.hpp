#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/configuration.hpp"
#include "caf/raft/data/log_write.hpp"
#include "caf/raft/detail/crc32c.hpp"
#include "caf/raft/error.hpp"
#include "caf/raft/storage/lmdb.hpp"
#include "caf/raft/storage/log_store.hpp"
#include "caf/raft/storage/storage_error.hpp"
#include "caf/raft/types.hpp"

#include <cstdint>
#include <cstring>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>

/// The small records of a data directory, all in LMDB's main table. Numbers have
/// 64 bits and are little-endian. Each record is sealed with its key
/// (`seal`), so that a record under the wrong key is detected.
///
///     format       the version of this layout
///     identity     server id, incarnation, cluster, initial configuration
///     founding     a zero and the member's promises, until its cluster has formed
///     commit       the number of the LMDB transaction that wrote last
///     journal      id of the journal, and its last block that is in LMDB;
///                  absent in format 1
///     state.GROUP  term, vote, term and index of the last entry, checksum of
///                  the log
///     base.GROUP   the entry before the first one, the configuration as of it
///                  and the index of that; at first 0@0, with the group's own members if any
///     log.GROUP    LMDB's own: a table with the entries of this group, by index,
///                  alone or in packs (record_packs.hpp)
///     logs         LMDB's own: the table with the entries of all groups that have
///                  no table, by group and index
///
/// Every group has its state and its base from its first write on. The table of a
/// dropped group stays, and is empty.
namespace caf::raft::storage {

/// The newest version that this code reads and writes. A directory has the oldest
/// version that can describe it, so that earlier releases can open it: 1 until it
/// has a journal, 2 until it has the table `logs` or a group is dropped, and at most 3
/// until it may have packs of several records.
constexpr uint64_t format_version = 4;
constexpr uint64_t format_with_packs = 4;
constexpr uint64_t format_with_shared_table = 3;
constexpr uint64_t format_with_journal = 2;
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

/// One group, as the writer knows it.
struct group_log {
  group_id id;
  /// Without a handle before the first write.
  lmdb::section entries{};
  group_state state{};
  log_base base{};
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
constexpr std::string_view founding_key = "founding";
constexpr std::string_view commit_key = "commit";
constexpr std::string_view journal_key = "journal";
constexpr std::string_view shared_key = "logs";

/// The prefixes of a group's records. The group id follows.
constexpr std::string_view state_prefix = "state.";
constexpr std::string_view base_prefix = "base.";
constexpr std::string_view log_prefix = "log.";

std::string key_of(std::string_view prefix, group_id group);

/// Throws `storage_error` if the record is damaged, or if this version does not
/// support the format.
uint64_t decode_format(bytes_view record);

bytes encode_identity(const identity& x, const configuration_codec& codec);

/// @param x Without `members` if the group has no configuration of its own.
bytes encode_base(std::string_view key, const log_base& x,
                  const configuration_codec& codec);

/// The content of the main table. The functions throw `storage_error` for damage.
struct main_records {
  uint64_t format = 0;
  identity owner;
  uint64_t commit = 0;
  std::optional<journal_mark> mark;
  /// Without the handles of their tables.
  std::map<group_id, group_log> groups;
  /// LMDB's records of the tables, by name.
  std::map<std::string, bytes> tables;
  /// How many states and bases the groups have.
  size_t parts = 0;

  void add(std::string_view key, bytes_view value,
           const configuration_codec& codec);

  /// Checks that all records were added, and that they are those of this commit.
  void check(uint64_t opened_commit) const;

  /// The name of the table that has the entries of a group.
  std::string table_of(group_id group) const;
};

// Small records: a checksum that is seeded with the record's key, a body of
// little-endian numbers, and a tail of any size.

/// The bytes of a number, or of a struct of numbers.
template <class T>
bytes_view view_of(const T& x) {
  static_assert(std::has_unique_object_representations_v<T>);
  return std::as_bytes(std::span{&x, 1});
}

/// The reverse of `view_of`.
/// @pre `from` has at least the size of `T`. It need not be aligned.
template <class T>
T read_as(bytes_view from) {
  T result;
  std::memcpy(&result, from.data(), sizeof(result));
  return result;
}

inline void append_bytes(bytes& to, bytes_view xs) {
  to.insert(to.end(), xs.begin(), xs.end());
}

/// Removes the next bytes from `rest`, and returns them. Throws if it is too short.
inline bytes_view take_bytes(bytes_view& rest, uint64_t size) {
  if (size > rest.size())
    throw damage("a record is truncated");
  auto result = rest.first(size);
  rest = rest.subspan(size);
  return result;
}

/// In bytes. The checksum takes four of them; the others keep the body aligned.
constexpr size_t checksum_size = 8;

inline uint32_t seal_of(std::string_view key, bytes_view rest) {
  return crc32c(crc32c(0, as_bytes(key)), rest);
}

template <class Body>
bytes seal(std::string_view key, const Body& body, bytes_view tail = {}) {
  static_assert(std::has_unique_object_representations_v<Body>);
  bytes result(checksum_size + sizeof(body) + tail.size());
  auto* to = result.data() + checksum_size;
  std::memcpy(to, &body, sizeof(body));
  if (!tail.empty())
    std::memcpy(to + sizeof(body), tail.data(), tail.size());
  auto crc = seal_of(key, bytes_view{result}.subspan(checksum_size));
  std::memcpy(result.data(), &crc, sizeof(crc));
  return result;
}

template <class Body>
struct unsealed {
  Body body;
  bytes_view tail;
};

/// Throws `storage_error` if the record is too short or fails its checksum.
template <class Body>
unsealed<Body> unseal(std::string_view key, bytes_view record) {
  if (record.size() < checksum_size + sizeof(Body))
    throw damage("the record " + std::string{key} + " is too short");
  auto rest = record.subspan(checksum_size);
  if (seal_of(key, rest) != read_as<uint64_t>(record))
    throw damage("the record " + std::string{key} + " fails its checksum");
  return {read_as<Body>(rest), rest.subspan(sizeof(Body))};
}

} // namespace caf::raft::storage
