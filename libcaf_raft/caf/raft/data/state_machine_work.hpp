#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/error.hpp"
#include "caf/raft/types.hpp"

namespace caf::raft {

/// A query for the state machine.
struct query_request {
  request_id id;
  bytes payload;
  /// Answered from the present local state, without a read index.
  bool local = false;
};

/// The state machine's answer to one entry.
struct applied_answer {
  entry_id entry;
  bytes answer;
  /// Not `none` if this is an operation that its rule has refused.
  errc code = errc::none;
  /// If this entry repeats a command: the one that has applied it.
  entry_id original{};
};

} // namespace caf::raft
