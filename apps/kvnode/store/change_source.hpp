#pragma once

#include "kvnode/store/kv_requests.hpp"
#include "kvnode/values/value_ref.hpp"

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>

namespace kvnode {

class kv_state;
class user_table;

/// A `key_record` whose value has not been read (`value_reader`).
struct stored_record {
  std::string_view key{};
  value_ref value{};
  version_t created{};
  version_t modified{};
  uint64_t writes = 0;
  lease_id lease = 0;

  key_record with(std::string_view its_value) const {
    return {key, its_value, created, modified, writes, lease};
  }
};

/// One key that an entry has written or deleted.
struct key_change {
  /// After a delete, it has only `key` and `modified`.
  key_record now{};
  /// The record before; its `writes` is zero if there was no such key.
  key_record before{};

  bool is_delete() const {
    return now.writes == 0;
  }
};

/// The same before its values are read.
struct stored_key_change {
  stored_record now{};
  stored_record before{};
  /// Has the values.
  const kv_state* state = nullptr;

  bool is_delete() const {
    return now.writes == 0;
  }
};

/// A key as it is at one revision of the store.
struct found_key {
  /// Empty if there is no such key.
  key_record record{};
  version_t revision{};
  /// The key is locked, or its value is in no cache or damaged. Only the store can answer.
  bool needs_store = false;
};

/// The history of a member's store, for any thread. It shows whole entries only,
/// and stays the same object when the store loads a snapshot.
class change_source {
public:
  struct bounds {
    /// The changes of this revision and all later ones can be read.
    version_t compacted{};
    /// As `store_result::revision`.
    version_t newest{};
    /// False until the store runs version 2.
    bool has_history = false;
    /// The number of keys, for people: it may be one entry behind.
    size_t keys = 0;
    /// False until the store runs version 3.
    bool takes_senders = false;
    /// False until it runs version 4.
    bool expects_values_on_disk = false;
    /// About the memory that a compaction of all changes would free, plus the names that these
    /// changes have in a checkpoint. Members differ in this.
    uint64_t history_memory = 0;
  };

  struct progress {
    /// All changes from the first revision up to this one, without it, were
    /// given. Never below the first revision.
    version_t next{};
    /// If not zero, the first revision is before this one, and nothing was given.
    version_t compacted{};
  };

  /// The first revision that a reader of all changes has not seen yet.
  using bookmark = std::atomic<version_t>;

  /// For a `bookmark` whose reader needs no changes.
  static constexpr version_t no_revision{UINT64_MAX};

  virtual ~change_source() = default;

  /// Never goes back while the process runs.
  virtual bounds present() const = 0;

  /// The users are at least as new as all changes that were read before. May be null.
  virtual std::shared_ptr<const user_table> users() const {
    return nullptr;
  }

  /// As `user_table::is_enabled`, but takes no lock.
  virtual bool needs_users() const {
    return false;
  }

  /// Gives the changes from a revision on, in order. It may still give some before
  /// `bounds::compacted`.
  /// @param each   Its argument is valid until `read` returns.
  /// @param go_on  Is asked after the last change of each entry.
  virtual progress
  read(version_t first,
       const std::function<void(const stored_key_change&)>& each,
       const std::function<bool()>& go_on) const = 0;

  /// As long as this bookmark exists, compacted changes from its revision on stay readable, even
  /// if their space is wanted. The limit is `kept_for_watches`.
  virtual void add_bookmark(const std::shared_ptr<const bookmark>&) {
    // nop
  }

  /// Calls `wake` once, on any thread, as soon as `present().newest` is above
  /// `seen`; at once if it is. Replaces an earlier function of the same owner. With
  /// a null function, returns when no call of the earlier one is under way.
  virtual void
  wake_after(const void* owner, version_t seen, std::function<void()> wake)
    = 0;
};

} // namespace kvnode
