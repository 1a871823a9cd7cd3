#pragma once

#include "kvnode/store/change_source.hpp"
#include "kvnode/store/comparison_table.hpp"
#include "kvnode/store/kv_export.hpp"
#include "kvnode/store/kv_state.hpp"
#include "kvnode/store/upkeep_table.hpp"

#include <array>
#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <mutex>
#include <string_view>
#include <vector>

namespace kvnode {

/// The state of a kv_store, in which other threads look up keys and read the
/// history while the store changes it.
///
/// Only the store's thread writes (`kv_writer`), so it reads without a lock. It
/// locks a part of the keys while it changes one of them, as others do while they
/// read one. So a write rarely has to wait, even if the kernel interrupts a reader.
class kv_content final : public change_source {
public:
  /// @param kept_garbage How many bytes of compacted changes stay for watches that have
  ///                     not got them yet.
  /// @param folder Where its states keep their values; by default in temporary files.
  explicit kv_content(uint64_t kept_garbage = 0,
                      std::shared_ptr<value_folder> folder
                      = std::make_shared<value_folder>())
    : kept_garbage_(kept_garbage),
      folder_(std::move(folder)) {
    // nop
  }

  // -- for the store's thread -------------------------------------------------

  const std::shared_ptr<kv_state>& state() const {
    return state_;
  }

  /// Exchanges the whole state.
  void swap(std::shared_ptr<kv_state>& other);

  void enter_version(uint64_t version) {
    version_ = version;
  }

  uint64_t version() const {
    return version_;
  }

  store_error change_users(const user_change& x, raft::index_t entry);

  /// Frees the memory and the values of at most so many compacted changes.
  /// @param spares_watches False: those that are kept for watches go, too, up to the first bookmark.
  /// @returns Whether it has reached the limit.
  bool collect_garbage(size_t limit, bool spares_watches = true);

  /// Calls those who wait for a revision that the state now has.
  void wake_waiters();

  /// Shows the present size of the state to `usage`.
  /// @param has_refused The last command was refused for the limit.
  void publish_usage(bool has_refused = false);

  // -- for all threads --------------------------------------------------------

  /// Its numbers may be of different entries.
  store_usage usage() const;

  comparison_table& comparisons() {
    return comparisons_;
  }

  upkeep_table& upkeep() {
    return upkeep_;
  }

  const std::shared_ptr<value_folder>& folder() const {
    return folder_;
  }

  /// Returns the state, of which other threads may use only `values` and `damage`.
  std::shared_ptr<const kv_state> shared_state() const;

  /// Copies the value of a key, but never waits for the disk or a writer. The result points
  /// into both arguments.
  found_key find(std::string_view key, raft::bytes& value) const;

  bounds present() const override;

  std::shared_ptr<const user_table> users() const override;

  bool needs_users() const override {
    return needs_users_;
  }

  progress read(version_t first,
                const std::function<void(const stored_key_change&)>& each,
                const std::function<bool()>& go_on) const override;

  void add_bookmark(const std::shared_ptr<const bookmark>& x) override;

  void wake_after(const void* owner, version_t seen,
                  std::function<void()> wake) override;

  export_table exports;

private:
  friend class kv_writer;

  /// On a cache line of its own, since several threads lock at the same time.
  struct alignas(64) part_lock {
    std::mutex mutex;
  };

  struct waiter {
    const void* owner;
    version_t seen;
    std::function<void()> wake;
  };

  version_t first_bookmark();

  uint64_t kept_garbage_;
  std::shared_ptr<value_folder> folder_;
  mutable std::array<part_lock, num_key_parts> locks_;
  /// Either this or the lock of any part keeps `state_` from being exchanged.
  mutable std::mutex state_mutex_;
  std::shared_ptr<kv_state> state_ = std::make_shared<kv_state>(folder_);
  /// The changes of the present `kv_writer`; here, so that it allocates nothing.
  std::vector<stored_change> pending_;
  /// Held while a waiter is called, which may wait again.
  std::recursive_mutex waiters_mutex_;
  std::vector<waiter> waiters_;
  /// Also protected by `waiters_mutex_`.
  std::vector<std::weak_ptr<const bookmark>> bookmarks_;
  std::atomic<bool> has_waiters_{false};
  std::atomic<uint64_t> version_{1};
  std::atomic<bool> needs_users_{false};
  /// A copy of the number of keys, for other threads.
  std::atomic<size_t> keys_{0};
  /// More copies, as in `store_usage`.
  std::atomic<uint64_t> leases_{0};
  std::atomic<uint64_t> data_bytes_{0};
  std::atomic<uint64_t> memory_bytes_{0};
  std::atomic<uint64_t> history_bytes_{0};
  std::atomic<uint64_t> history_memory_{0};
  std::atomic<uint64_t> memory_limit_{UINT64_MAX};
  std::atomic<space_shortage> shortage_{};
  std::atomic<uint64_t> limit_{UINT64_MAX};
  std::atomic<uint64_t> refusals_{0};
  std::atomic<uint64_t> puts_{0};
  std::atomic<uint64_t> deletes_{0};
  std::atomic<bool> is_refusing_{false};
  /// The room below both limits, modulo 2^64. Only for the store's thread.
  uint64_t room_ = 0;
  comparison_table comparisons_;
  upkeep_table upkeep_;
};

/// Changes keys for one entry. Other threads see all of its changes at `commit`,
/// and none without it.
class kv_writer {
public:
  /// With several keys, it locks all parts.
  enum class extent { one_key, many_keys };

  kv_writer(kv_content& content, version_t revision, extent keys)
    : content_(content),
      state_(*content.state()),
      revision_(revision),
      keys_(keys) {
    // nop
  }

  /// Takes back all changes that are not committed.
  ~kv_writer();

  kv_writer(const kv_writer&) = delete;
  kv_writer& operator=(const kv_writer&) = delete;

  /// @param known The result of `kv_state::find`.
  void put(const hashed_name& name, stored_key* known, std::string_view value,
           lease_id lease);

  /// @pre The key exists.
  void erase(stored_key& key);

  /// Frees nothing that the changes have replaced, unless the store has no history.
  void commit();

  bool has_changes() const {
    return !content_.pending_.empty();
  }

private:
  void lock(size_t part);
  void unlock();
  void move_keys_between_leases();

  kv_content& content_;
  kv_state& state_;
  version_t revision_;
  extent keys_;
  /// The parts from `first_locked_` up to `end_locked_`, without it.
  size_t first_locked_ = 0;
  size_t end_locked_ = 0;
};

} // namespace kvnode
