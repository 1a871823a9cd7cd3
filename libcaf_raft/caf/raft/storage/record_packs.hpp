#pragma once

#include "caf/raft/entry.hpp"
#include "caf/raft/storage/lmdb.hpp"

#include <cstddef>
#include <span>
#include <vector>

/// A value in the table of a log is a *pack*: the records of consecutive entries, under
/// the index of the first. Before format 4, each pack has one record.
///
/// LMDB rounds a value of more than half a page up to whole pages. So an entry of 4 KB
/// takes two pages alone, and little more than one in a pack.
namespace caf::raft::storage {

constexpr size_t max_pack_records = 128;

/// 16 pages, without LMDB's header. A larger record is a pack of its own.
constexpr size_t max_pack_bytes = (64 << 10) - 16;

/// Returns how many of the first entries make a pack; at least one.
/// @pre There is an entry.
size_t next_pack(std::span<const entry> xs);

/// Returns the records of a pack, at least one. They may be damaged. If their sizes
/// do not add up, the first damaged record has all bytes up to the next intact one, and
/// those between these two are empty.
std::vector<bytes_view> records_of(index_t first, bytes_view pack);

/// A position among the records of a log. The functions that move it return whether
/// there is such a record. All throw `storage_error`.
class record_cursor {
public:
  record_cursor(const lmdb::transaction& txn, lmdb::section in)
    : packs_(txn, in) {
    // nop
  }

  /// @param operation `MDB_FIRST`, `MDB_LAST`, `MDB_NEXT` or `MDB_PREV`.
  bool move(MDB_cursor_op operation);

  bool find(uint64_t index);

  uint64_t number() const {
    return first_ + place_;
  }

  bytes_view value() const {
    return records_[place_];
  }

  bool begins_pack() const {
    return place_ == 0;
  }

  /// Removes the records of this pack from `first` to `last`, both included, and stores
  /// each other one alone: a full disk may lack adjacent pages. The position is lost.
  /// @returns The number of removed records.
  /// @param sum        Is xored with their checksums.
  /// @param doubts_all Whether to verify records that are larger than a pack, too.
  size_t erase_within_pack(index_t first, index_t last, uint64_t& sum,
                           bool doubts_all);

  /// Returns whether a removed record was damaged. `sum` may be wrong then.
  bool has_erased_damage() const {
    return has_erased_damage_;
  }

private:
  void open_pack();

  lmdb::cursor packs_;
  uint64_t first_ = 0;
  std::vector<bytes_view> records_;
  size_t place_ = 0;
  bool has_erased_damage_ = false;
};

/// Returns the checksum that a record states.
uint32_t checksum_of(bytes_view record);

} // namespace caf::raft::storage
