#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/data/log_write.hpp"
#include "caf/raft/storage/file.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

namespace caf::raft::storage {

/// Encodes writes as the content of a batch.
/// @pre No write has a base.
bytes encode_batch(std::span<const log_write> batch);

/// Appends the writes of a batch to `to`. They lack their numbers, which mean
/// nothing in another process, and their configurations are not attached. The
/// entries share memory.
/// Throws `storage_error` if this is not a batch or an entry fails its checksum.
void decode_batch(bytes_view from, std::vector<log_write>& to);

/// Adds a write to the sum of the earlier ones of its group. Storing the sum has the
/// effect of all of them. Its `truncate_from` is the first index that they change,
/// and its entries begin there.
/// @pre `x` has no base.
void add_write(log_write& sum, const log_write& x);

/// A block of the journal as it is on disk, little-endian.
struct journal_block {
  /// The CRC-32C of everything after it, to the end of the block.
  uint32_t crc;
  /// How many bytes of `content` are used. The others are zero.
  uint32_t size;
  /// The id of the ring.
  uint64_t ring;
  uint64_t number;
  /// The number of the first block of the batch.
  uint64_t first;
  /// How many blocks the batch has.
  uint64_t count;
  std::array<std::byte, 4056> content;
};

/// The newest batches of a log, in a ring of blocks in a file of its own. A
/// batch is written into existing blocks, so it costs one flush and is durable
/// when the write returns. The journal does not interpret the content of a
/// batch.
///
/// Blocks are numbered consecutively; block N stands at position N modulo the
/// size of the ring. No number is used twice, which tells new blocks from those
/// of an earlier lap or an earlier process.
///
/// Unused blocks are blank: they have the id of the ring and the number zero. An
/// interrupted write leaves that id as it is, so a block without it was erased.
///
/// All functions throw `storage_error`. Calls must not overlap.
class tail_journal {
public:
  static constexpr size_t block_size = 4096;

  struct recovered {
    /// The content of each, in order.
    std::vector<bytes> batches;
    /// Numbers up to this one may have been used.
    uint64_t newest = 0;
    /// Why later batches cannot be read; empty if there are none.
    std::string damage;
    /// A sentence for each block that was corrected or left out.
    std::vector<std::string> remarks;
  };

  /// With `read`, nothing is changed, and reads bypass the page cache.
  enum class access { read, write };

  /// Creates a ring of blank blocks, or replaces one. Durable, with its
  /// name, when this returns. After a crash the new ring is complete or not
  /// there at all.
  /// @param directory The file gets the name "journal" in it.
  /// @param ring      The id of the ring: random, not zero.
  /// @param size      In bytes, at least 64 blocks; rounded down to whole
  ///                  blocks.
  static void create(const std::string& directory, uint64_t ring, size_t size);

  /// Opens a ring. Everything that is then read from it is durable.
  /// @param ring The expected id.
  tail_journal(const std::string& directory, uint64_t ring,
               access mode = access::write);

  /// Reads the batches after block `taken`. A block with one flipped bit is
  /// corrected in memory.
  /// @returns All complete batches up to the first incomplete one. Writing that
  ///          one was interrupted, so it was never acknowledged. But if there
  ///          are blocks of a later batch, or erased ones in their place, the
  ///          journal is damaged, and this throws unless the journal was opened
  ///          only to read it.
  recovered recover(uint64_t taken) const;

  /// Continues after block `newest`. All blocks of the ring are free then.
  void restart(uint64_t newest);

  /// Writes the header anew and makes all blocks blank, if the header is damaged or
  /// the next blocks are erased. So a ring of 0.3.0, whose unused blocks are zeros,
  /// gets blank ones, too. Does nothing if the disk is too full for that.
  /// @pre All blocks are free.
  void mend();

  bool has_lost_its_name() const {
    return file_.has_lost_its_name();
  }

  /// In bytes, as created.
  size_t size() const {
    return (blocks_ + 1) * block_size;
  }

  /// Whether a batch of this size fits into this ring, if enough blocks are
  /// free.
  bool can_hold(size_t bytes) const;

  /// Whether enough blocks are free for a batch of this size.
  bool has_space_for(size_t bytes) const;

  /// Stores a batch; durable when this returns.
  /// @pre `can_hold` and `has_space_for` the size of the batch.
  /// @note The numbers of the blocks are used up even if this fails. The batch
  ///       may or may not be found afterwards, and no other batch can be stored
  ///       before `restart`.
  void write(bytes_view content);

  /// Frees the blocks up to this one.
  void release(uint64_t through);

  /// The number of the newest block.
  uint64_t newest() const {
    return newest_;
  }

  /// How many blocks the ring has.
  uint64_t blocks() const {
    return blocks_;
  }

private:
  /// As O_DIRECT needs it.
  struct alignas(block_size) aligned_block : journal_block {};

  struct later_blocks;

  /// Reads the whole ring, and returns what it has after block `taken`.
  later_blocks read_after(uint64_t taken) const;

  uint64_t place_of(uint64_t number) const;

  /// Returns the first erased block from `first` to `last`; zero if there is none.
  uint64_t first_erased(uint64_t first, uint64_t last) const;

  file file_;
  uint64_t ring_;
  access mode_;
  uint64_t blocks_ = 0;
  bool has_blanks_ = false;
  uint64_t newest_ = 0;
  uint64_t released_ = 0;
  /// The blocks of the newest batch.
  std::vector<aligned_block> buffer_;
};

} // namespace caf::raft::storage
