#pragma once

#include "kvnode/store/change_log.hpp"
#include "kvnode/store/key_order.hpp"
#include "kvnode/store/key_table.hpp"
#include "kvnode/store/lease_table.hpp"
#include "kvnode/store/range_counter.hpp"
#include "kvnode/store/user_table.hpp"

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
/// Hash tables find keys, and ordered indexes serve ranges. Deleted keys stay for
/// as long as the history needs them, but in an index of their own: a range in
/// the present never steps over them, which would make queues and locks slow.
class kv_state {
public:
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

  kv_state() = default;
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
    return live_bytes_;
  }

  /// The size that counts for the limit: keys and leases, with their overhead.
  uint64_t data_bytes() const {
    return live_bytes_ + live_.size() * cost_of_key
           + leased_keys_ * cost_of_attachment
           + leases.all().size() * cost_of_lease;
  }

  /// Returns a key's part of `data_bytes`.
  static uint64_t cost_of(const stored_key& key);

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

  /// Takes back the last write of a key.
  void undo(const stored_change& x);

  /// Frees what only this compacted change has needed, except for a deleted key.
  /// @returns Whether the key is deleted and must now be removed.
  static bool release(const stored_change& x);

  /// Removes and frees a key.
  void remove(const hashed_name& name, stored_key& key);

  change_log history;
  range_counter counter;
  lease_table leases;
  user_table users;
  std::map<raft::server_id, stored_member_record> member_records;

private:
  key_order* order_for(const stored_version* x);
  void set_newest(stored_key& key, stored_version* x);

  std::array<key_table, num_key_parts> parts_;
  key_order live_;
  key_order deleted_;
  uint64_t live_bytes_ = 0;
  uint64_t leased_keys_ = 0;
  cluster_limits limits_;
};

} // namespace kvnode
