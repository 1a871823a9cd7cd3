#pragma once

#include "kvnode/store/kv_state.hpp"

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

namespace kvnode {

/// A good copy of a value that another member has asked for.
struct value_copy {
  value_name name{};
  std::string value{};
};

/// What a member does for its own values: it frees their space, checks them on the disk, and
/// repairs them (docs/internals/values.md). It is no part of the replicated state.
///
/// Only the store's thread may walk through the keys, so a job sends it one `upkeep_piece` after
/// the other (jobs/upkeep.hpp). Other threads order work here, and see when it is done.
class upkeep_table {
public:
  /// One piece checks about so many bytes on the disk.
  static constexpr uint64_t checked_bytes = 1 << 20;

  /// Counts the orders for one kind of work. An order is done when all of its work was begun
  /// after it.
  struct orders {
    std::atomic<uint64_t> given = 0;
    std::atomic<uint64_t> done = 0;

    /// @returns The argument for `is_done`.
    uint64_t give() {
      return ++given;
    }

    bool is_done(uint64_t number) const {
      return done >= number;
    }
  };

  // -- for the store's thread -------------------------------------------------

  /// Frees some compacted changes; if its argument is true, also those that are kept for
  /// slow watches. Returns whether it can free more at once.
  using collector = std::function<bool(bool)>;

  /// Takes about a millisecond, and never waits for the disk.
  void do_piece(kv_state& state, const collector& collect);

  /// Applies that command.
  void take(const value_repair& x, kv_state& state);

  // -- for all threads --------------------------------------------------------

  /// Whether the next piece should come at once.
  bool has_garbage() const {
    return has_garbage_;
  }

  /// Whether work has begun that needs further pieces.
  bool is_busy() const {
    return is_busy_;
  }

  /// The last order of `shrinks` that only needs a checkpoint.
  uint64_t cleaned_order() const {
    return cleaned_order_;
  }

  /// Returns why the cleaner has failed for that order, or an empty text.
  std::string cleaning_problem();

  /// Returns the values that are ready for other members.
  std::vector<value_copy> take_copies();

  /// @param problem Why the space was not freed; empty if it was.
  void end_shrink(uint64_t order, std::string problem);

  /// Returns that of the last order.
  std::string shrink_problem();

  /// Orders a scrub for the damage that an earlier process has known.
  void inherit(damage_extent x) {
    scrub_for_inherited_ = x == damage_extent::none ? 0 : scrubs.give();
    inherited_ = x;
  }

  /// Returns the known damage of a state, or the inherited damage until that scrub is done.
  damage_extent extent_of(const damage_table& x) const {
    // In this order, since the scrub lists the damage before it is done.
    auto earlier = scrubs.is_done(scrub_for_inherited_) ? damage_extent::none
                                                        : inherited_.load();
    return std::max(earlier, x.extent());
  }

  /// To check all values.
  orders scrubs;
  /// To return the space of all garbage to the file system.
  orders shrinks;

private:
  struct checked_value {
    value_name name{};
    value_ref value{};
    value_place place{};
  };

  /// A scrub checks the newest values by their keys, and then all that the history has replaced.
  struct scrub_progress {
    /// Zero if there is no scrub.
    uint64_t order = 0;
    /// `damage_table::unlisted` at its beginning.
    uint64_t unlisted = 0;
    bool has_all_keys = false;
    std::string next_key{};
    uint64_t next_change = 0;
    uint64_t end_of_changes = 0;
  };

  /// A shrink first frees all changes that were compacted when it began. Views and bookmarks may
  /// keep these for a while.
  struct shrink_start {
    /// Zero if no shrink is at this step.
    uint64_t order = 0;
    uint64_t end_of_garbage = 0;
  };

  void follow(const kv_state& state);
  void free_space(const kv_state& state, const collector& collect);
  void judge_checked(kv_state& state);
  void check_next(kv_state& state);
  void check_damaged(kv_state& state);
  void scrub_keys(kv_state& state);
  void scrub_history(kv_state& state);
  void check(kv_state& state, const stored_record& x);

  // Only the store's thread uses these.
  std::weak_ptr<const value_store> followed_;
  scrub_progress scrub_;
  shrink_start starting_;
  /// The last order of `shrinks` that the cleaner has got.
  uint64_t shrink_order_ = 0;
  bool has_damaged_garbage_ = false;
  std::vector<checked_value> checking_;
  uint64_t checking_bytes_ = 0;
  value_fetch_ptr fetch_;
  /// The values that other members have asked for.
  std::set<value_name> asked_;
  /// Damaged values are checked again in turns. This one was the last.
  value_name last_damaged_;
  uint64_t pieces_ = 0;

  std::atomic<bool> has_garbage_ = false;
  std::atomic<bool> is_busy_ = false;
  std::atomic<uint64_t> cleaned_order_ = 0;
  std::atomic<damage_extent> inherited_ = damage_extent::none;
  std::atomic<uint64_t> scrub_for_inherited_ = 0;
  std::mutex mutex_;
  std::vector<value_copy> copies_;
  std::string cleaning_problem_;
  std::string shrink_problem_;
};

} // namespace kvnode
