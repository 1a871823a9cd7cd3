#pragma once

#include "caf/raft/testing/history.hpp"

#include <cstdint>
#include <set>

// The sequential behaviour of one key.

namespace caf::raft::testing {

struct key_state {
  bool present = false;
  /// Identifies the value, so that states compare quickly.
  uint32_t value = 0;
  /// Zero: unknown, since the write got no answer and no read has seen it yet.
  uint64_t version = 0;
  /// The highest version seen so far.
  uint64_t newest = 0;
  /// While `version` is unknown: the versions that failed conditions have excluded.
  std::set<uint64_t> ruled_out{};

  bool operator==(const key_state&) const = default;
};

/// An operation, with the number that identifies its value.
struct step {
  const operation* op = nullptr;
  uint32_t value = 0;
};

/// Applies an operation.
/// @param state Unspecified after a return of `false`.
/// @returns Whether the operation can come next with the answer that it got. An
///          operation without an answer can come next if it could take effect.
bool apply(key_state& state, const step& x);

} // namespace caf::raft::testing
