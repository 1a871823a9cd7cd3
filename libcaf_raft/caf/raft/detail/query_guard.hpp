#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/log.hpp"
#include "caf/raft/state_machine.hpp"

#include <cstdint>
#include <functional>
#include <utility>

namespace caf::raft::detail {

/// Runs queries that are not const, and undoes what they change: only one
/// member runs a query, so its state would differ from that of the others.
///
/// A check saves the whole state twice. To keep harmless queries fast, only
/// samples are checked once the budget is spent, until one changes the state.
class query_guard {
public:
  explicit query_guard(logger say) : say_(std::move(say)) {
    // nop
  }

  /// @param machine Its views are `whole_view`s, of which there can be several.
  bytes run(state_machine& machine, const std::function<bytes()>& query);

private:
  /// The budget, in bytes of checked state, and what each query adds to it.
  static constexpr int64_t full_budget = 16 << 20;
  static constexpr int64_t budget_per_query = 128;

  void restore(state_machine& machine, const bytes& before);

  logger say_;
  int64_t budget_ = full_budget;
  bool has_seen_change_ = false;
};

/// Reads all bytes of a view.
bytes read_all(state_view& from);

} // namespace caf::raft::detail
