#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/data/message_operations.hpp"
#include "caf/raft/time.hpp"
#include "caf/raft/types.hpp"

#include <array>
#include <cstdint>
#include <optional>
#include <variant>

// An operation is an entry that the library itself applies. Some carry a command
// for the state machine, which gets it only if the rule of the operation says so.
//
// Its payload is one byte with the position of its type in `operation::type`,
// the members of that type as 64-bit numbers, and the command. Add new types at
// the end, and never change one that was released.

namespace caf::raft {

namespace op {

/// Opens a session, whose id is the index of this entry.
struct open_session {
  /// It ends when its client has not used it for this long.
  timespan time_to_live{};
  /// Not zero if a handle opens it for itself. Its end says nothing about a client,
  /// so the state machine does not see it.
  uint64_t is_hidden = 0;
};

struct renew_session {
  as_client::session_id session;
};

struct close_session {
  as_client::session_id session;
};

/// Applies the command, unless one with this number was applied before.
struct once {
  as_client::session_id session;
  uint64_t number = 0;
  /// The client asks no more for the numbers below this one.
  uint64_t done_below = 0;
};

/// Finds the command with this number, or makes sure that it is never applied.
struct settle {
  as_client::session_id session;
  uint64_t number = 0;
};

/// Does nothing but advance the replicated time, by which sessions end.
struct tick {
  /// The time that the leader has waited for.
  wall_time due{};
};

/// Applies the command of a timer, if that timer is still set and is due.
struct fire {
  uint64_t timer = 0;
};

/// From this entry on, all members run this version of the state machine.
struct switch_version {
  uint64_t version = 0;
  /// The version whose state is upgraded. Zero in a new group whose leader cannot
  /// run version 1: no command precedes this entry, and nothing is upgraded.
  uint64_t from = 0;
};

/// Applies the command, unless one with this idempotency key was applied before. The
/// answer is that of data/key_verdict.hpp.
struct keyed {
  static constexpr timespan max_lifetime = std::chrono::hours(7 * 24);

  /// The digests of the key and of the request that has it.
  std::array<uint64_t, 2> key{};
  uint64_t request = 0;
  /// How long the group remembers a new key.
  timespan lifetime{};
};

} // namespace op

struct operation {
  using type
    = std::variant<op::open_session, op::renew_session, op::close_session,
                   op::once, op::settle, op::tick, op::fire, op::switch_version,
                   op::keyed, op::deliver, op::route, op::acknowledge,
                   op::notify, op::hold, op::summarize>;

  type what;
  /// Points into the payload that was decoded.
  bytes_view command{};
  /// The same for what follows an `op::acknowledge` or an `op::summarize`.
  bytes_view items{};
};

/// Returns whether it carries a command, which may be empty.
inline bool has_command(const operation& x) {
  if (const auto* message = std::get_if<op::deliver>(&x.what))
    return message->mode != delivery_mode::refuse;
  return !x.command.empty() || std::holds_alternative<op::once>(x.what)
         || std::holds_alternative<op::fire>(x.what)
         || std::holds_alternative<op::keyed>(x.what);
}

bytes encode_operation(const operation& x);

/// @returns Nothing if this release does not know the operation.
std::optional<operation> decode_operation(bytes_view payload);

/// Returns whether any process may send this payload. The other operations are
/// those of the leader.
bool is_client_operation(bytes_view payload);

/// Returns whether this payload is one of message_operations.hpp. Only nodes may send these.
bool is_message_operation(bytes_view payload);

} // namespace caf::raft
