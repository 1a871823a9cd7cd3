#pragma once

#include <cstdint>

namespace caf::raft {

/// The last byte of the answer to an `op::keyed`. With the first two, the answer of the
/// state machine precedes it. Nodes relay these numbers, so they never change.
enum class key_verdict : uint8_t {
  /// The key is new, and this entry has applied the command.
  applied,
  /// An earlier entry has applied the command.
  repeated,
  /// The same, but its answer is not kept.
  answer_lost,
  /// Not applied: the key belongs to another request.
  other_request,
  /// Not applied: the group cannot remember another key.
  no_room,
  /// Not applied: the operator has skipped the first entry with this key.
  skipped,
};

} // namespace caf::raft
