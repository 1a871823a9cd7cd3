#pragma once

#include "kvnode/store/change_log.hpp"
#include "kvnode/store/damage_table.hpp"
#include "kvnode/store/key_order.hpp"
#include "kvnode/store/key_table.hpp"
#include "kvnode/store/lease_table.hpp"
#include "kvnode/store/range_counter.hpp"
#include "kvnode/store/user_table.hpp"
#include "kvnode/values/value_store.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace kvnode {

struct stored_member_record {
  std::string name;
  std::string client_urls;
  member_limits limits{};
};

/// The contents of a kv_store. It has no locks for the keys: see `kv_content`.
///
/// The values are on the disk, and all else is in memory.
///
/// Hash tables find keys, and ordered indexes serve ranges. Deleted keys stay for
/// as long as the history needs them, but in an index of their own: a range in
/// the present never steps over them, which would make queues and locks slow.
class kv_state {
public:
  /// About the memory of one change in the history.
  static constexpr uint64_t memory_of_change
    = sizeof(stored_change) + stored_version::usual_size + sizeof(extent);

  /// Visits keys in order. Valid until the next change.
  class cursor {
  public:
    /// @returns Null after the last key.
    stored_key* get() const {
      return (is_at_live_ ? live_ : deleted_).get();
    }

    void next() {
      (is_at_live_ ? live_ : deleted_).next_in_history();
      choose();
    }

  private:
    friend class kv_state;

    void choose() {
      is_at_live_ = deleted_.get() == nullptr
                    || (live_.get() != nullptr
                        && live_.get()->name() < deleted_.get()->name());
    }

    key_order::cursor live_;
    key_order::cursor deleted_;
    bool is_at_live_ = true;
  };

  explicit kv_state(std::shared_ptr<value_folder> folder
                    = std::make_shared<value_folder>());
  ~kv_state();

  kv_state(const kv_state&) = delete;
  kv_state& operator=(const kv_state&) = delete;

  /// Also finds deleted keys.
  /// @returns Null if there is no such key.
  stored_key* find(const hashed_name& name) const {
    return parts_[name.part].find(name);
  }

  /// The keys that exist.
  const key_order& live() const {
    return live_;
  }

  /// The deleted keys that the history still has.
  const key_order& deleted() const {
    return deleted_;
  }

  /// The size of the names and values of the keys that exist.
  uint64_t live_bytes() const {
    return name_bytes_ + value_bytes_;
  }

  /// The size that counts for the limits: keys and leases, with their overhead.
  store_size size() const {
    return size_with_value(name_bytes_ + live_.size() * cost_of_key
                             + leased_keys_ * cost_of_attachment
                             + leases.all().size() * cost_of_lease,
                           value_bytes_);
  }

  /// Returns a key's part of `size`.
  static store_size cost_of(const stored_key& key);

  /// As in `change_source::bounds`.
  uint64_t history_memory() const;

  /// Returns how much memory a view may keep from being freed: what the keys leave of their
  /// limit, but at least `least`.
  uint64_t spare_memory(uint64_t least) const;

  /// Returns the version that an entry has written; null if there is none any more.
  const stored_version* find_version(const value_name& name) const;

  const cluster_limits& limits() const {
    return limits_;
  }

  /// Must follow each change of the `member_records`.
  void update_limits();

  /// Returns a name that no key comes after, not even a deleted one.
  std::string_view last_name() const;

  /// Returns a cursor over all keys from a name on, also the deleted ones.
  cursor all_from(std::string_view name) const;

  /// Adds a key, which needs a `write` at once.
  stored_key* add(const hashed_name& name);

  /// Gives a key its next version. The result must be appended to `history`, or
  /// undone.
  /// @param x Zero `writes` delete the key.
  stored_change write(stored_key& key, const key_record& x);

  /// The same with a value that `values` has already, and that no other version has.
  stored_change attach(stored_key& key, const stored_record& x);

  /// Takes back the last write of a key.
  void undo(const stored_change& x);

  /// Frees what only this compacted change has needed, except for a deleted key.
  /// @returns Whether the key is deleted and must now be removed.
  bool release(const stored_change& x);

  /// Removes and frees a key.
  void remove(const hashed_name& name, stored_key& key);

  const std::shared_ptr<value_store> values;
  mutable damage_table damage;
  change_log history;
  range_counter counter;
  lease_table leases;
  user_table users;
  std::map<raft::server_id, stored_member_record> member_records;

private:
  key_order* order_for(const stored_version* x);
  void set_newest(stored_key& key, stored_version* x);
  void count(const stored_key& key, const stored_version* x, int sign);

  std::array<key_table, num_key_parts> parts_;
  key_order live_;
  key_order deleted_;
  // Of the keys that exist.
  uint64_t name_bytes_ = 0;
  uint64_t value_bytes_ = 0;
  uint64_t leased_keys_ = 0;
  uint64_t deleted_name_bytes_ = 0;
  cluster_limits limits_;
};

} // namespace kvnode
