#pragma once

#include "kvnode/store/kv_state.hpp"

#include <caf/raft/state_machine.hpp>

#include <cstddef>
#include <cstdint>
#include <memory>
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

/// Writes a snapshot while writes go on: the keys as they were before the history
/// begins, then its changes. It pins the history, so an open view uses as much
/// memory as is replaced or compacted while it is open.
///
/// It keeps its state alive if the store loads another one meanwhile.
class kv_view final : public raft::state_view {
public:
  /// How many deleted keys and later versions a single `read` skips at most (about
  /// a millisecond); it then returns less than was asked for.
  static constexpr size_t max_passed_over = 4096;

  /// Copies the leases, member records and users, but no key.
  explicit kv_view(std::shared_ptr<kv_state> of);

  ~kv_view() override;

  kv_view(const kv_view&) = delete;
  kv_view& operator=(const kv_view&) = delete;

  /// Costs O(log n) and a copy of the data. May end within a value.
  bool read(raft::bytes& to, size_t wanted) override;

private:
  enum class stage { keys, changes, done };

  void write_head();
  void give_keys(raft::bytes& to, size_t end);
  void give_changes(raft::bytes& to, size_t end);
  void give(const key_record& x, raft::bytes& to, size_t end);
  void give_rest(raft::bytes& to, size_t end);

  std::shared_ptr<kv_state> state_;
  change_source::bounds bounds_;
  uint64_t pinned_;
  uint64_t next_change_;
  uint64_t end_of_changes_;
  stage stage_ = stage::keys;
  /// All that precedes the keys.
  raft::bytes head_;
  /// The part of the head or of a value that did not fit.
  raft::bytes_view rest_;
  /// The view is done with all keys before this one.
  std::string next_key_;
  std::string last_key_;
  /// If not null, the search for the version of the next key goes on here.
  const stored_version* next_version_ = nullptr;
};

} // namespace kvnode
