#pragma once

#include "kvnode/store/kv_content.hpp"
#include "kvnode/store/kv_requests.hpp"
#include "kvnode/store/value_reader.hpp"

#include <cstdint>
#include <functional>
#include <optional>

namespace kvnode {

/// The most that one transaction may do; beyond it, the result is `too_much`. All
/// members count the same, so a change of the defaults needs a new version of the
/// state machine.
struct transaction_limits {
  /// The size of the records in the result.
  uint64_t result_bytes = 256 << 20;
  /// Keys and old versions that it looks at.
  uint64_t steps = 10'000'000;
  uint64_t deletes = 1'000'000;
  /// A query's page is cut short at this size, or at `result_bytes`.
  uint64_t page_bytes = UINT64_MAX;
  /// The values that a read holds at once in order to sort by them.
  uint64_t sorted_bytes = UINT64_MAX;
  /// Counts steps as 0.3.0 does, which leaves out some work. For commands until all members are updated.
  bool counts_as_before = false;
};

/// Returns why a revision cannot be read; zero is the newest.
store_error check_revision(const kv_state& state, version_t revision);

/// How a transaction gets its values.
struct value_access {
  value_reader& reader;
  /// Says whether a client waits for the result of a command at this member. If none does, values
  /// that only the result needs are not fetched. Null: one does.
  std::function<bool()> is_awaited{};
};

/// Runs a transaction, all of it or nothing.
/// @param entry The revision of its changes.
/// @returns Only `error`, `transaction` and `leases`. Views are valid as long as the reader, and
///          until the next compaction. None if the reader has missed values; nothing is changed.
/// @throws damaged_value, but not for one that only the result of a command needs. Nothing is
///         changed.
std::optional<store_result>
run_transaction(kv_content& content, const value_access& values,
                const transaction& x, version_t entry, const store_clock& clock,
                transaction_limits limits = {}, const request_sender& by = {});

} // namespace kvnode
