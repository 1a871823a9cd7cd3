#pragma once

#include "kvnode/store/change_source.hpp"
#include "kvnode/store/damage_table.hpp"
#include "kvnode/values/value_fetch.hpp"

#include <memory>
#include <memory_resource>
#include <optional>
#include <stdexcept>
#include <string_view>
#include <vector>

namespace kvnode {

/// A value has failed its checksum. It is in the state's `damage_table` by then.
struct damaged_value : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// The only way from a `stored_record` to its value, which it checks. For one request, on any
/// thread that keeps the records from being released.
///
/// Its functions throw `damaged_value`.
class value_reader {
public:
  enum class patience : uint8_t {
    waits_for_disk,
    /// Values that are in no cache are *missed*. The caller fetches them and begins anew.
    gives_up,
  };

  explicit value_reader(patience how = patience::waits_for_disk) : how_(how) {
    // nop
  }

  /// Returns the record with its value, which lasts as long as this reader. A missed value is
  /// empty.
  key_record load(const kv_state& from, const stored_record& x);

  /// The same for both records of a change. The caller may do without some values.
  key_change load(const stored_key_change& x, bool wants_values = true,
                  bool wants_previous = true);

  /// As `load`, for any amount of values: the result is valid only until the next call. Beyond
  /// `value_settings::recent_bytes` it waits for the disk, since no fetch could hold all.
  /// @returns None if the value was missed.
  std::optional<std::string_view> peek(const kv_state& from,
                                       const stored_record& x);

  /// Counts a value as missed without trying to read it, unless it is in memory.
  void read_ahead(const kv_state& from, const stored_record& x);

  size_t missed() const {
    return missed_.size();
  }

  uint64_t missed_bytes() const {
    return missed_bytes_;
  }

  /// Begins to read the missed values. While the result exists, no reader misses them.
  /// @pre It has missed some.
  value_fetch_ptr fetch(fetch_kind kind);

private:
  std::optional<std::string_view> read(const kv_state& from,
                                       const stored_record& x, bool is_kept,
                                       bool may_wait);
  std::optional<raft::bytes_view> read_file(const kv_state& from,
                                            const file_place& place,
                                            bool is_kept, bool may_wait);
  void miss(const kv_state& from, file_place place);

  patience how_;
  std::pmr::monotonic_buffer_resource loaded_;
  raft::bytes peeked_;
  std::shared_ptr<const std::byte> peeked_block_;
  uint64_t peeked_bytes_ = 0;
  /// The blocks and fetches that results point into.
  std::vector<std::shared_ptr<const std::byte>> blocks_;
  std::vector<value_fetch_ptr> fetches_;
  std::vector<file_place> missed_;
  uint64_t missed_bytes_ = 0;
  std::shared_ptr<fetch_table> table_;
};

} // namespace kvnode
