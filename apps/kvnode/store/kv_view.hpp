#pragma once

#include "kvnode/store/kv_state.hpp"

#include <caf/raft/state_machine.hpp>

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

// The format of a kv_store's snapshots. All numbers have 8 bytes,
// little-endian:
//
//     format   1
//     count    number of keys
//     count times, ordered by the bytes of the key:
//       size of the key, size of the value, version, key, value
//
// There is nothing else in it, so the same state gives the same bytes.

namespace kvnode {

constexpr uint64_t kv_format = 1;

/// Iterates over the keys of a state in order while writes go on. A record that
/// is overwritten before the view has reached it is kept until then: an open
/// view uses as much memory as is written while it is open, and a few hundred
/// bytes before that.
///
/// It keeps its state alive if the store loads another one meanwhile.
class kv_view final : public raft::state_view {
public:
  /// How many keys that were added after the view began a single `read` skips
  /// at most (about a millisecond); it then returns less than was asked for.
  static constexpr size_t max_passed_over = 4096;

  explicit kv_view(std::shared_ptr<kv_state> of);

  ~kv_view() override;

  kv_view(const kv_view&) = delete;
  kv_view& operator=(const kv_view&) = delete;

  /// Costs O(log n) and a copy of the data. May end within a value.
  bool read(raft::bytes& to, size_t wanted) override;

  /// Must be called before a key is written or deleted.
  /// @param old The current record, null if there is no such key. Its value may
  ///            be moved out.
  /// @note O(log m) in the number of keys written since the view began.
  void before_write(std::string_view key, kv_record* old);

private:
  using order = std::set<std::string_view>;

  bool needs(std::string_view key) const;
  bool give_next(order::iterator& at, raft::bytes& to, size_t end);
  bool give(std::string_view key, const kv_record& record, raft::bytes& to,
            size_t end);
  void stop_at(order::iterator at);

  std::shared_ptr<kv_state> state_;
  /// How many keys of the view are still to be written.
  size_t left_;
  /// The last key of the view.
  std::string last_;
  /// The next key. The view is done with all keys before it.
  std::string next_;
  bool begun_ = false;
  /// Whether the record at `next_` is written except for the rest of its value.
  bool inside_ = false;
  size_t given_of_value_ = 0;
  /// The records of the keys from `next_` on that were written since the view
  /// began, as they were then; `nullopt` for keys that did not exist.
  std::map<std::string, std::optional<kv_record>, std::less<>> kept_;
};

} // namespace kvnode
