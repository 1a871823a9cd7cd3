#pragma once

#include "kvnode/store/kv_state.hpp"
#include "kvnode/store/value_reader.hpp"

#include <caf/raft/state_machine.hpp>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <initializer_list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace kvnode {

/// The formats of snapshots (docs/internals/formats.md). Backups contain them, so
/// all of them stay readable.
constexpr uint64_t format_without_history = 1;
constexpr uint64_t format_with_history = 2;
constexpr uint64_t format_with_limits = 3;
constexpr uint64_t format_with_owners = 4;
constexpr uint64_t format_with_users = 5;
constexpr uint64_t format_with_memory = 6;

/// What a view has in place of each value.
enum class value_form : uint8_t {
  /// The value itself, as in snapshots and backups.
  whole,
  /// Its checksum, by which members compare their states without reading the disk.
  checksum,
  /// That and its position, for a checkpoint.
  reference,
};

/// Appends numbers as these formats have them.
void add_numbers(raft::bytes& to, std::initializer_list<uint64_t> xs);

/// Writes a snapshot while writes go on: the keys as they were before the history
/// begins, then its changes. It pins the history, so an open view uses as much
/// memory and disk space as is replaced or compacted while it is open.
///
/// It keeps its state alive if the store loads another one meanwhile.
class kv_view final : public raft::state_view {
public:
  /// How many deleted keys and later versions a single `read` skips at most (about
  /// a millisecond); it then returns less than was asked for.
  static constexpr size_t max_passed_over = 4096;

  /// See `kv_state::spare_memory`.
  static constexpr uint64_t least_pinned_memory = 32 << 20;

  /// Copies the leases, member records and users, but no key.
  explicit kv_view(std::shared_ptr<kv_state> of,
                   value_form form = value_form::whole);

  ~kv_view() override;

  kv_view(const kv_view&) = delete;
  kv_view& operator=(const kv_view&) = delete;

  /// Costs O(log n) and a copy of the data. May end within a value, and gives nothing while it
  /// waits for the disk.
  /// @throws raft::in_machine::snapshot_postponed if a value is damaged, or if a view with values
  ///         pins more than the memory allows.
  bool read(raft::bytes& to, size_t wanted) override;

  /// Returns what the next `read` waits for; may be null, or finished.
  const value_fetch_ptr& fetch() const {
    return fetch_;
  }

private:
  enum class stage { keys, changes, done };

  void write_head();
  void give_keys(raft::bytes& to, size_t end);
  void give_changes(raft::bytes& to, size_t end);
  bool has_enough(const raft::bytes& to, size_t end) const;
  void give(const stored_record& x, raft::bytes& to, size_t end);
  bool try_to_give(const stored_record& x, raft::bytes& to, size_t end);
  void give_fetched(raft::bytes& to, size_t end);
  void fetch_ahead();
  void give_rest(raft::bytes& to, size_t end);

  std::shared_ptr<kv_state> state_;
  value_form form_;
  change_source::bounds bounds_;
  uint64_t pinned_;
  uint64_t next_change_;
  uint64_t end_of_changes_;
  stage stage_ = stage::keys;
  /// All that precedes the keys.
  raft::bytes head_;
  /// The part of the head or of a value that did not fit.
  raft::bytes_view rest_;
  /// Has that value.
  std::optional<value_reader> reader_;
  /// The next records, from one on whose value was in no cache.
  std::deque<stored_record> ahead_;
  uint64_t bytes_ahead_ = 0;
  value_fetch_ptr fetch_;
  /// The view is done with all keys before this one.
  std::string next_key_;
  std::string last_key_;
  /// If not null, the search for the version of the next key goes on here.
  const stored_version* next_version_ = nullptr;
};

} // namespace kvnode
