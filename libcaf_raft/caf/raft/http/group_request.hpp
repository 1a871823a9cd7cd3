#pragma once

// What a call can ask for, and the functions that get the replies.

#include "caf/raft/requests.hpp"

#include <cstdint>
#include <functional>
#include <variant>

namespace caf::raft::admin {

using undo_function = std::function<raft::bytes(const outcome&)>;

/// Send a command, a query or a barrier to the state machine.
struct ask_machine {
  request_kind kind = request_kind::command;
  raft::bytes payload;
  read_as::mode mode{};
  /// See `call_channel::undo_next`.
  undo_function undo{};
};

struct ask_status {
  /// Whether to include the connections to the other members.
  bool connections = false;
  /// Whether `http_settings::status_timeout` applies.
  bool is_urgent = false;
};

struct ask_log {
  index_t from;
  uint64_t limit = 100;
};

struct ask_leadership {
  /// The new leader; none: the best of the others.
  server_id to;
};

/// Take a snapshot of this member's state machine.
struct ask_snapshot {};

struct ask_change {
  raft::change change;
  bool wait_for_voters = false;
};

/// Run a function on another thread, since it would delay other clients. It may still
/// run after its call has ended, but not after the server.
struct ask_work {
  std::function<void()> run;
  /// It gets a thread of its own, or `overloaded` if too many of its kind are running.
  bool may_block = false;
};

using group_request
  = std::variant<ask_machine, ask_status, ask_log, ask_leadership, ask_snapshot,
                 ask_change, ask_work>;

// A reply that does not come in time is replaced by one with `outcome_unknown`, and a
// status by null.

using outcome_handler = std::function<void(const outcome&)>;
using status_handler = std::function<void(const raft::status*)>;
using log_handler = std::function<void(const log_page&)>;
using change_handler = std::function<void(const members_changed&)>;

/// An `outcome_handler`, unless the request has a reply of its own.
using reply_handler
  = std::variant<outcome_handler, status_handler, log_handler, change_handler>;

} // namespace caf::raft::admin
