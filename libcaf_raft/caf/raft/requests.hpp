#pragma once

// The kinds of requests to a group, and its replies. Unlike the messages in
// client.hpp they name no actor, so code that only prepares or reads them needs no CAF.

#include "caf/raft/change.hpp"
#include "caf/raft/configuration.hpp"
#include "caf/raft/detail/bindings.hpp"
#include "caf/raft/error.hpp"
#include "caf/raft/read_mode.hpp"
#include "caf/raft/stage_times.hpp"
#include "caf/raft/status.hpp"
#include "caf/raft/types.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace caf::raft {

enum class request_kind : uint8_t {
  /// Changes the state machine.
  command,
  /// Reads the state machine; linearizable unless it has another `read_as::mode`.
  query,
  /// Reads this member's copy of the state, which may be stale; never waits.
  local_query,
  /// Has no payload and no answer, but ends when a `query` would be answered:
  /// when this member's state machine has applied everything that was
  /// acknowledged before. For clients in this process that then read the state
  /// themselves, on any thread.
  barrier,
  /// The payload is an operation, such as those of `session_payload` (once.hpp).
  operation,
  /// For the library, and only in a `submit`: data/feed_protocol.hpp.
  feed,
};

/// The result of a request.
struct outcome {
  /// The id that the client chose.
  request_id id;
  errc code = errc::none;
  /// The answer of the state machine.
  bytes answer{};
  /// The entry of an applied command, or the last entry of a snapshot. After a
  /// query or a barrier only the index is set: that of the last entry in the state.
  entry_id entry{};
  /// Why the request failed, for people; may be empty.
  std::string text{};
  /// Where the time of a successful command or query went.
  stage_times times{};
  /// Only after a successful query or barrier.
  read_as::stamp stamp{};
  /// As in `failure`. Only the typed handle sets it, for itself.
  as_client::operation_id operation{};

  CAF_RAFT_ALL_MEMBERS(id, code, answer, entry, text, times, stamp, operation)
};

/// One of several requests that a client sends together.
struct batched_request {
  /// Chosen by the client; the outcome repeats it.
  request_id id;
  request_kind kind = request_kind::command;
  bytes payload;
  /// As in `submit`.
  timespan time_left{};
  /// Commands from one source keep their order, except around a change of the leader.
  /// Small ones overtake large ones from other sources.
  uint64_t source = 0;
  /// As in `submit`.
  read_as::mode mode{};
};

/// The outcomes of some of these requests.
struct outcome_batch {
  std::vector<outcome> outcomes;
};

/// A page of the log, for people to read.
struct log_page {
  request_id id;
  errc code = errc::none;
  index_t first_index;
  index_t last_index;
  index_t commit_index;
  entries content;
  std::string text;
};

struct status_report {
  request_id id;
  status value;
};

/// The result of a change of the members.
struct members_changed {
  /// The id that the client chose.
  request_id id;
  errc code = errc::none;
  /// Why the change failed, for people.
  std::string text;
  /// The index of the newest configuration in the log.
  index_t index;
  /// The members after the change; for a dry run, those that the group would
  /// have. Empty if the change was refused.
  configuration members;
  /// How many voters may fail, whichever they are, without stopping the group.
  size_t losses_survived = 0;
};

} // namespace caf::raft

CAF_RAFT_BOUND_MEMBERS(caf::raft::outcome, 6)
