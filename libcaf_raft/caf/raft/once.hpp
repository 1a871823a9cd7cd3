#pragma once

#include "caf/raft/actor.hpp"
#include "caf/raft/bytes.hpp"
#include "caf/raft/detail/decoding.hpp"
#include "caf/raft/time.hpp"
#include "caf/raft/types.hpp"

#include <caf/actor_addr.hpp>

#include <chrono>
#include <cstdint>
#include <optional>

// Commands that are applied once, however often they are sent: messages for the
// typed handle (group.hpp), and payloads for `submit`. See docs/library/once.md.

namespace caf::raft::as_client {

/// Precedes a command. The handle repeats it until its outcome is known or its
/// time is up; it is applied at most once.
///
///     ask(group, once{}, add{5});             // in a session of the handle
///     ask(group, once{session}, add{5});      // in one that it has opened for you
///     ask(group, once{{session, 7}}, add{5}); // with your number, at any handle
///
/// Either the handle numbers the commands of a session, or you do. A failure
/// names the id (`failure::operation`) if the command may have been applied.
struct once {
  operation_id id{};
  /// The command is not appended after this time. Zero: as for other requests.
  timespan within{};
};

/// Opens a session and returns its `session_id`. The handle keeps it open until
/// it is closed, its owner ends, or the handle ends.
struct open_session {
  /// It ends when the group has not heard of it for this long.
  timespan time_to_live = std::chrono::seconds(10);
  /// An actor, such as `self->address()`; may be none.
  actor_addr owner{};
};

/// Ends a session, if it is open. Works at any handle.
struct close_session {
  session_id session;
};

/// Returns the `fate` of a command. One that is not applied yet never will be.
/// Fails with `session_ended` if the group has forgotten it.
struct fate_of {
  operation_id id;
};

struct fate {
  /// The entry that has applied the command. None: it never will be applied.
  index_t index{};
  /// Empty if it was not applied, or if this member does not have its answer.
  std::optional<bytes> answer{};

  bool is_applied() const {
    return static_cast<bool>(index);
  }

  /// @tparam T The type that `apply` returns for the command.
  template <class T>
  std::optional<T> answer_as() const {
    T value{};
    auto decode = [&] { return codec<T>::decode(*answer, value); };
    if (answer && detail::is_decoded(decode))
      return value;
    return std::nullopt;
  }
};

/// Payloads for `request_kind::operation`. A client that sends bytes renews its
/// session and repeats its commands itself.
namespace session_payload {

/// The id of the session is the index of the outcome's entry.
bytes open(timespan time_to_live);

bytes renew(session_id session);

bytes close(session_id session);

/// The outcome of a repetition has the entry and the answer of the original.
/// @param done_below The session may forget the numbers below this one.
bytes command(operation_id id, bytes_view encoded, uint64_t done_below = 0);

/// The answer is a `fate`, for `from_fields`.
bytes settle(operation_id id);

} // namespace session_payload

} // namespace caf::raft::as_client

namespace caf::raft::detail {

/// The timer of a `session_client`.
struct sessions_due {
  uint64_t generation = 0;
};

} // namespace caf::raft::detail

// Programs for 0.2.0 may rely on this. Our own build does without.
#ifndef CAF_RAFT_NO_TRANSITIVE_INCLUDES
#  include "caf/raft/typed_machine.hpp"
#endif
