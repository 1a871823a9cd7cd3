#pragma once

#include "kvnode/values/extents.hpp"
#include "kvnode/values/value_folder.hpp"
#include "kvnode/values/value_ref.hpp"

#include <atomic>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace kvnode {

/// Where a value is at one moment. It can be read there for as long as this object exists. Both
/// parts are empty if the value was released.
struct value_place {
  /// Set if it is one of the newest.
  std::shared_ptr<const std::byte> memory{};
  file_place on_disk{};
};

/// Returns whether these bytes are the value.
bool is_intact(const value_ref& x, raft::bytes_view content);

/// A file as a checkpoint lists it.
struct listed_file {
  uint64_t number = 0;
  std::shared_ptr<const extent_list> extents{};
};

/// The values of one state (docs/internals/values.md): a stream of bytes that only grows at its
/// end, cut into files. The files have nothing but values. Their checksums and places are in
/// memory, and in the checkpoint.
///
/// The store's thread never waits for the disk here. A writer appends the new values to the last
/// file (value_writer.cpp). A cleaner copies the living values of files with much garbage into
/// a new one (value_cleaner.cpp).
class value_store : public std::enable_shared_from_this<value_store> {
public:
  static std::shared_ptr<value_store>
  make(std::shared_ptr<value_folder> folder);

  ~value_store();

  value_store(const value_store&) = delete;
  value_store& operator=(const value_store&) = delete;

  // -- for the store's thread -------------------------------------------------

  value_ref add(std::string_view value);

  /// The value is not needed any more, except by the checkpoints that exist.
  void release(const value_ref& x);

  /// False while too many values wait for the disk. `add` still takes more.
  bool has_room();

  /// Also false while new values would touch the reserve of the disk, and space is being freed.
  bool takes_commands();

  /// As `look_after_files`, with all values that were released. Call it now and then.
  void tidy();

  /// Begins to free the space of nearly all released values.
  void shrink();

  /// Overwrites a damaged value, soon.
  /// @pre `is_intact(x, content)`
  void heal(const value_ref& x, raft::bytes content);

  // -- checkpoints ------------------------------------------------------------

  /// Begins to make all values durable.
  /// @returns The position after the last one.
  uint64_t begin_flush();

  /// Returns the files with all values before this position that are not released. The folder
  /// keeps them.
  /// @returns None if a checkpoint with these files would lose values that a start still finds.
  /// @pre `has_flushed(end)`
  std::optional<std::vector<listed_file>> list_files(uint64_t end);

  /// Begins with the values of a checkpoint.
  /// @param living The values that it has, in any order.
  /// @throws std::runtime_error if a file is missing or too short.
  /// @pre Nothing was added.
  void open(uint64_t end, const std::vector<listed_file>& files,
            std::deque<value_range> living);

  /// Of a stopped member, `open` takes the values that are left. Returns what a member would have
  /// thrown; empty if no file is missing or too short.
  const std::string& missing_file() const {
    return missing_file_;
  }

  // -- for all threads --------------------------------------------------------

  /// Frees space where that is worth it, and writes files again that somebody has removed.
  void look_after_files();

  /// @param prefers_disk Gives the place in memory only for a value that is not written yet.
  value_place locate(const value_ref& x, bool prefers_disk = false) const;

  bool has_flushed(uint64_t end) const {
    return flushed_ >= end;
  }

  /// Returns nothing while the last `shrink` goes on, and then why it has failed, or an empty
  /// text. After a failure it may go on again.
  std::optional<std::string> end_of_shrink() const;

  /// Whether the disk has refused to overwrite a damaged value, as it may with a bad sector.
  bool cannot_heal() const {
    return cannot_heal_;
  }

  struct troubles {
    /// Why new values cannot be written, such as a full disk.
    std::string writing;
    /// Why space cannot be freed. It is tried again after the next checkpoint, or when
    /// the disk has more space or takes new values again.
    std::string cleaning;
  };

  /// Empty texts if all is well.
  troubles trouble() const;

  /// Returns why clients must not add values now; empty if they may.
  std::string refusal() const;

  /// Whether a client may take so much more of the disk.
  bool admits(uint64_t bytes) const;

  value_folder& folder() const {
    return *folder_;
  }

private:
  /// New values. It ends where the next block begins.
  struct block {
    uint64_t position = 0;
    uint64_t capacity = 0;
    std::shared_ptr<std::byte> content{};
  };

  struct segment {
    value_file_ptr file{};
    /// They may still have the `dead` values. Is replaced, and never changed.
    std::shared_ptr<const extent_list> extents{};
    /// That of the file.
    uint64_t size = 0;
    /// The size of the values that it had when it was written or opened.
    uint64_t stored_bytes = 0;
    // Only the cleaner uses the rest.
    std::vector<value_range> dead{};
    /// The size of all of its values that were released since then.
    uint64_t dead_bytes = 0;
    /// The last `shrink` before the cleaner wrote this file.
    uint64_t round = 0;
    bool is_lost = false;
  };

  /// By a position at or before their first value, and after all values of the one before.
  using segment_map = std::map<uint64_t, segment>;

  /// The cleaner's copy of some neighbors.
  struct copying {
    std::vector<uint64_t> sources{};
    size_t next_source = 0;
    size_t next_extent = 0;
    /// Of that extent.
    uint32_t copied_bytes = 0;
    value_file_ptr file{};
    extent_list extents{};
    uint64_t size = 0;
    uint64_t round = 0;
  };

  explicit value_store(std::shared_ptr<value_folder> folder);

  void begin_block(uint64_t least_size);
  void hand_over_released();
  uint64_t unwritten_bytes() const;
  bool is_freeing_space(uint64_t unwritten) const;
  std::deque<block>::const_iterator block_at(uint64_t position) const;

  // -- value_writer.cpp -------------------------------------------------------

  bool write_step();
  void write_piece(uint64_t position, raft::bytes_view piece);
  void flush_files();
  void forget_written_blocks(uint64_t up_to = 0);

  // -- value_cleaner.cpp ------------------------------------------------------

  bool clean_step();
  bool try_to_clean();
  void note_released();
  void note_lost_files();
  void drop_dead(uint64_t position);
  bool has_gained_space() const;
  bool choose_sources();
  void copy_piece();
  void replace_sources();
  void overwrite(const value_ref& x, raft::bytes_view content);

  std::shared_ptr<value_folder> folder_;
  const value_settings& cfg_ = folder_->cfg();
  std::shared_ptr<stepwise_task> writer_;
  std::shared_ptr<stepwise_task> cleaner_;

  // Only the store's thread uses these.
  uint64_t end_ = 0;
  block last_block_;
  std::vector<value_range> just_released_;
  uint64_t just_released_bytes_ = 0;
  std::string missing_file_;

  // Only the writer uses these.
  /// The file that grows; null if the next value begins a new one.
  value_file_ptr tail_;
  uint64_t tail_size_ = 0;
  /// The cleaner may drop them before the next flush.
  std::vector<std::weak_ptr<value_file>> unflushed_;
  bool has_new_names_ = false;
  bool has_failed_ = false;

  // Only the cleaner uses these.
  std::optional<copying> copying_;
  /// Released values from `noted_written_` on.
  std::vector<value_range> released_early_;
  uint64_t noted_written_ = 0;
  /// The last `shrink` whose garbage is all known, and in no tail.
  uint64_t noted_round_ = 0;
  uint64_t free_at_failure_ = 0;
  uint64_t size_of_failed_copy_ = 0;

  /// Protects the rest. It is never held while the disk works.
  mutable std::mutex mutex_;
  std::deque<block> recent_;
  uint64_t recent_bytes_ = 0;
  segment_map segments_;
  /// The segment of `tail_`, which the cleaner leaves alone.
  std::optional<uint64_t> tail_position_;
  std::vector<value_range> released_;
  uint64_t wanted_flush_ = 0;
  bool wants_new_tail_ = false;
  bool checks_names_ = false;
  /// How often `shrink` was called, and for which call the cleaner has done all.
  uint64_t round_ = 0;
  uint64_t finished_round_ = 0;
  troubles trouble_;
  /// As `troubles::writing`, but it lasts while the writer tries again.
  std::string last_failure_;

  // These can be read without the mutex.
  std::atomic<uint64_t> end_of_full_blocks_ = 0;
  std::atomic<uint64_t> written_ = 0;
  std::atomic<uint64_t> flushed_ = 0;
  /// The value of `written_` when the cleaner last ran out of work.
  std::atomic<uint64_t> cleaned_ = 0;
  /// As the cleaner has last seen them.
  std::atomic<uint64_t> live_bytes_ = 0;
  std::atomic<bool> cannot_heal_ = false;
  /// The cleaner has found work.
  std::atomic<bool> is_copying_ = false;
};

} // namespace kvnode
