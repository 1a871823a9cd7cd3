#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/storage/file.hpp"
#include "caf/raft/storage/lmdb.hpp"
#include "caf/raft/storage/lmdb_pages.hpp"
#include "caf/raft/storage/records.hpp"
#include "caf/raft/storage/snapshot_store.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

/// The LMDB file of one snapshot:
///
///     head     a sealed record: group, last entry, configuration, size and
///              checksum, and whether the snapshot is complete
///     whole    a sealed record: size and checksum again; absent if the first
///              release has taken the snapshot
///     time     a sealed record: the latest time in the log up to the last
///              entry; absent if there is none
///     cluster  a sealed record: the id of the cluster. Releases up to 0.3.0 do
///              not write it, and ignore it
///     chunks   a table: the content by chunk number, each chunk with a CRC-32C
///              that is seeded with its number
///
/// Functions without a `result_of` throw `storage_error`; if the file is
/// damaged, the text calls the snapshot "it".
namespace caf::raft::storage {

/// Removes files. Their names disappear at once, their space is freed in
/// slices. ext4 mounted with `discard` tells the disk which blocks are free, and
/// delays every flush meanwhile: by 200 ms if 300 MB are freed at once, by 5 ms
/// for a slice.
///
/// When the process ends, the system frees the rest at once.
class removals {
public:
  /// How many bytes are freed at a time.
  static constexpr uint64_t slice = 2 << 20;

  /// Opens a file that is about to be removed.
  /// @returns A closed `file` if it cannot be opened. Its space is then freed
  ///          at once.
  static file hold(const std::string& path);

  /// Removes a file that is not open anywhere. Does nothing if it does not exist.
  /// @throws storage_error if the file cannot be removed.
  void remove(const std::string& path);

  /// Frees the space of a file whose name is removed.
  /// @param reader The only other user of the file, if there is one. The file stays
  ///               whole until that is destroyed.
  void take_over(file removed, std::weak_ptr<const void> reader = {});

  /// Frees one slice and waits for the disk. A file that has another name, such as a
  /// hard link in a backup, stays whole.
  /// @returns Whether there is more that can be freed now.
  bool free_some();

private:
  std::vector<std::pair<file, std::weak_ptr<const void>>> files_;
};

struct snapshot_record {
  group_id group;
  snapshot_head head;
  bool is_complete = false;
  /// Unset if the file does not name it.
  cluster_id cluster{};
};

/// Reads the records that describe a snapshot.
/// @param find Returns the record of the main table with this key.
snapshot_record decode_snapshot_record(
  const std::function<std::optional<bytes_view>(std::string_view)>& find,
  const configuration_codec& codec);

/// Whether a snapshot is certainly of another cluster than the owner of a directory.
/// @param owner Without an id if it is unknown.
bool is_foreign(const snapshot_record& x, const identity& owner);

/// Throws `unusable` if `is_foreign`. That is no damage: the member's own data may be intact,
/// and only the operator knows which file is in the wrong place.
void refuse_foreign(const std::string& path, const snapshot_record& x,
                    const identity& owner);

/// Verifies a record of the table of chunks, and returns its content.
bytes_view decode_chunk(uint64_t number, bytes_view record);

/// Reports a damaged snapshot and says what to do about it.
failure bad_snapshot(const std::string& path, const std::string& problem);

/// A complete snapshot, for reading. Its file never changes. It may be removed
/// meanwhile and stays readable.
class snapshot_file : public snapshot_reader {
public:
  /// Verifies everything but the chunks.
  snapshot_file(const std::string& path, const configuration_codec& codec);

  const snapshot_record& record() const {
    return record_;
  }

  group_id group() const {
    return record_.group;
  }

  const snapshot_head& head() const override {
    return record_.head;
  }

  const std::string& path() const {
    return path_;
  }

  std::optional<timespan> age() const override;

  result_of<bytes> read(uint64_t number) const override;

  /// Writes a copy of the file, and flushes it.
  void copy_to(const std::string& path) const;

private:
  std::string path_;
  file data_;
  meta_page commit_{};
  snapshot_record record_;
  /// The records of `chunks`, and in some old files of `rest` (snapshot_file.cpp).
  std::vector<bytes> tables_;
};

/// An incomplete snapshot, for writing. Nothing is flushed before `complete`:
/// the content survives the process, but not a power failure.
class unfinished_snapshot {
public:
  /// Creates the file. If it exists, it must belong to the same snapshot: then
  /// the chunks up to the first one that is missing or damaged are kept, and
  /// the others are removed.
  /// @param limit The maximum size of the content.
  unfinished_snapshot(const std::string& path, const snapshot_record& of,
                      uint64_t limit, const configuration_codec& codec);

  /// The head, with the size and the checksum of the chunks that are stored.
  const snapshot_head& stored() const {
    return record_.head;
  }

  /// Appends a chunk. If this fails with `no_space`, nothing was stored; after
  /// any other error the content of the file is unknown.
  void add(bytes_view chunk);

  /// Stores the final record, makes the file durable and closes it.
  /// @returns The path of the file.
  std::string complete();

private:
  /// Runs `f` in a write transaction and commits it.
  template <class F>
  void write(F f);

  void count(bytes_view chunk);

  void recount(const lmdb::transaction& txn);

  lmdb::environment env_;
  /// This descriptor is told of every page that could not be written.
  file data_;
  configuration_codec codec_;
  snapshot_record record_;
  lmdb::table chunks_ = 0;
};

} // namespace caf::raft::storage
