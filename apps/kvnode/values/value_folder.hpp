#pragma once

#include "kvnode/values/disk_tasks.hpp"
#include "kvnode/values/value_disk.hpp"
#include "kvnode/values/value_fetch.hpp"

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <stdexcept>
#include <string>
#include <vector>

namespace kvnode {

/// The fault is not in the values, but in the place for them.
struct cannot_store_values : std::runtime_error {
  using std::runtime_error::runtime_error;
};

struct value_settings {
  task_runner runner{};
  /// The memory for the newest values, in bytes. If as many are not written yet, the store has
  /// no room. Reads that wait for the disk may take as much again.
  uint64_t recent_bytes = 32 << 20;
  /// New values are collected and written in blocks of this size.
  uint64_t block_bytes = 256 << 10;
  /// See `full_file_size`.
  uint64_t least_file_bytes = 4 << 20;
  /// Gets the reason if values can never be made durable, and must end the member. It is called
  /// on the thread that has failed. Without it, that thread gets `cannot_store_values`.
  std::function<void(const std::string&)> on_failure{};
};

/// The files of a member's value stores, of which there are two while it loads a snapshot.
///
/// A file is removed when no store or reader has it open, and no checkpoint that a start might
/// find lists it. There is no other rule, and no record but the checkpoint. For any thread.
class value_folder : public std::enable_shared_from_this<value_folder> {
public:
  using number_set = std::set<uint64_t>;

  explicit value_folder(std::unique_ptr<value_disk> disk = scratch_disk(),
                        value_settings cfg = {});

  const value_settings& cfg() const {
    return cfg_;
  }

  value_disk& disk() const {
    return *disk_;
  }

  const std::shared_ptr<fetch_table>& fetches() const {
    return fetches_;
  }

  /// Opens a file of the checkpoint that is being loaded.
  /// @throws std::system_error
  value_file_ptr open(uint64_t number);

  /// A store that needs a new file has loaded its checkpoint if there is one. So the other files
  /// of earlier processes are removed then.
  /// @throws std::system_error
  value_file_ptr create();

  /// Keeps the files of a checkpoint that is about to be stored, and may or may not be.
  /// @returns False if it must wait, since it would replace the last copies of lost values: the
  ///          entries in the log, or the files that the cleaner has copied.
  bool keep_also(const std::vector<value_file_ptr>& files);

  /// This checkpoint is durable, and has replaced all others.
  void keep_only(const number_set& numbers);

  /// Returns whether a checkpoint keeps this file.
  bool keeps(uint64_t number);

  /// Removes the files that are not needed, soon.
  void sweep();

  /// Whether the last `sweep` has not ended yet.
  bool is_sweeping() const {
    return sweeps_ > 0;
  }

  /// Returns the size of the files that only a checkpoint keeps, as of the last sweep.
  uint64_t obsolete_bytes() const {
    return obsolete_bytes_;
  }

  // -- space ------------------------------------------------------------------
  //
  // Only a checkpoint frees files, and it needs space itself. So the member leaves a *reserve*
  // of its disk free, or it could fill the disk for good.

  /// Fits the reserve to a store.
  void reserve_for(uint64_t checkpoint_bytes, uint64_t value_bytes);

  /// Each sweep does this, too.
  void measure_space();

  /// As of the last measurement; `UINT64_MAX` if the disk does not tell.
  uint64_t free_bytes() const {
    return free_;
  }

  /// Whether writing so many bytes would touch the reserve, as of the last measurement.
  bool lacks_space(uint64_t bytes = 0) const {
    return free_ < reserve_ + bytes;
  }

  /// Whether a checkpoint and a copy of the cleaner fit beside so many bytes, and beside all
  /// values that were promised.
  bool can_promise(uint64_t bytes) const {
    return free_ >= least_free_ + promised_ + bytes;
  }

  /// Counts space for values that are under way, as long as the result lives.
  std::shared_ptr<void> promise(uint64_t bytes);

  /// Whether it has less than twice the reserve. All garbage should go then, before writes suffer.
  bool is_tight() const {
    return lacks_space(reserve_);
  }

  /// Whether it lacks space, and a checkpoint would free some.
  bool awaits_checkpoint(uint64_t bytes = 0) const {
    return lacks_space(bytes) && obsolete_bytes_ > 0 && expects_checkpoint_;
  }

  /// Checkpoints keep failing. Nothing waits for them until one is stored.
  void give_up_checkpoint() {
    expects_checkpoint_ = false;
  }

  // -- files that somebody has removed ----------------------------------------

  /// Looks for the files that a start may need. Each sweep does this, too.
  void check_names();

  /// Whether one of them was lost, so that a start would fail.
  bool lacks_listed_files() const {
    return lacks_files_;
  }

  /// The same, or any file was shortened, and it is not known yet which values are gone.
  bool lacks_files() const {
    return lacks_files_ || disk_->cut_files() > checked_cuts_;
  }

  /// As `lacks_files`, but without the shortened files that a start would write anew.
  bool would_lose_values() const {
    return lacks_files_ || handled_cuts_ > checked_cuts_;
  }

  /// Whether a checkpoint was postponed for a lost file that the cleaner has not replaced yet.
  bool awaits_copy();

  /// That file cannot be copied at present, so the next checkpoint may list it.
  void give_up_copy() {
    expects_copy_ = false;
  }

  /// Checkpoints need not wait for so many `value_disk::cut_files`: a start would not bring their
  /// values back.
  void note_handled(uint64_t cuts) {
    handled_cuts_ = cuts;
  }

  /// All values were checked after `value_disk::cut_files` had reached this number.
  void note_checked(uint64_t cuts) {
    checked_cuts_ = cuts;
  }

  /// Whether no store needs the missing ones any more. A checkpoint then ends the danger.
  bool has_replaced_files() const {
    return lacks_files_ && !uses_missing_files_;
  }

private:
  void list_once();
  void remove_unneeded();

  std::unique_ptr<value_disk> disk_;
  value_settings cfg_;
  std::shared_ptr<fetch_table> fetches_;
  std::once_flag listed_;
  /// Is never held while the disk works.
  std::mutex mutex_;
  /// Null for the files of earlier processes.
  std::map<uint64_t, value_file_ptr> files_;
  uint64_t last_number_ = 0;
  number_set kept_;
  /// The lost file for which a checkpoint was postponed last.
  uint64_t awaited_ = 0;
  /// Until then, it is unknown which files the stored checkpoint lists.
  bool knows_checkpoint_ = false;
  std::atomic<uint64_t> sweeps_ = 0;
  std::atomic<uint64_t> obsolete_bytes_ = 0;
  std::atomic<uint64_t> free_ = UINT64_MAX;
  std::atomic<uint64_t> reserve_ = 0;
  /// The part of the reserve that no value may take.
  std::atomic<uint64_t> least_free_ = 0;
  std::atomic<uint64_t> promised_ = 0;
  std::atomic<bool> expects_checkpoint_ = true;
  std::atomic<bool> expects_copy_ = true;
  std::atomic<bool> lacks_files_ = false;
  std::atomic<bool> uses_missing_files_ = false;
  std::atomic<uint64_t> handled_cuts_ = 0;
  std::atomic<uint64_t> checked_cuts_ = 0;
};

} // namespace kvnode
