#pragma once

#include "caf/raft/error.hpp"

#include <cstddef>
#include <cstdint>

// When a client repeats an operation, and what it may say of it in the end.

namespace caf::raft::core {

/// What a client knows of its attempts to get one operation applied.
struct attempts {
  /// The attempts without an outcome. Each gets one, by the deadline.
  size_t unanswered = 0;
  /// One of the others may be applied.
  bool is_doubtful = false;
  /// The group has said what became of the operation, whichever attempt did it.
  bool is_decided = false;
  /// The client has chosen the session, so another one would do.
  bool has_any_session = false;
  /// The application has sent a command without `once`.
  bool is_plain = false;
  /// The code of the last outcome.
  errc code = errc::no_leader;
  /// It is repeated even if the group is overloaded.
  bool insists = false;
};

enum class next_attempt : uint8_t {
  /// The request ends, with `final_code`.
  none,
  /// Depends on the outcome of another attempt.
  open,
  same,
  in_new_session,
  without_session,
};

/// Notes the outcome of an attempt.
/// @param has_entry The attempt was appended.
/// @param has_time  There is time for another one.
next_attempt note_outcome(attempts& x, errc code, bool has_entry,
                          bool has_time);

/// Returns the code for the application. Unless the operation is decided, it is
/// `outcome_unknown` or `session_ended` if any attempt may be applied.
errc final_code(const attempts& x);

} // namespace caf::raft::core
