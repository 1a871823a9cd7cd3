#include "caf/raft/core/requests/attempts.hpp"

namespace caf::raft::core {

next_attempt note_outcome(attempts& x, errc code, bool has_entry,
                          bool has_time) {
  --x.unanswered;
  x.is_doubtful = x.is_doubtful || code == errc::outcome_unknown;
  x.is_decided = code == errc::none || code == errc::compacted
                 || (code == errc::rejected && has_entry);
  // An ended session stays so, whatever a slower attempt reports.
  if (x.is_decided || x.code != errc::session_ended)
    x.code = code;
  if (x.is_decided)
    return next_attempt::none;
  if (x.unanswered > 0)
    return next_attempt::open;
  if (!has_time)
    return next_attempt::none;
  // A command that is too large may fit without its id.
  if (x.is_plain && !x.is_doubtful
      && (x.code == errc::too_large || x.code == errc::update_pending))
    return next_attempt::without_session;
  switch (x.code) {
    case errc::no_leader:
    case errc::outcome_unknown:
      return next_attempt::same;
    case errc::session_ended:
      return x.has_any_session && !x.is_doubtful ? next_attempt::in_new_session
                                                 : next_attempt::none;
    case errc::update_pending:
    case errc::overloaded:
    case errc::no_space:
      // Without a doubt, it is for the application to back off.
      return x.is_doubtful || x.insists ? next_attempt::same
                                        : next_attempt::none;
    default:
      return next_attempt::none;
  }
}

errc final_code(const attempts& x) {
  // Callers without `once` take all other codes to mean "not done".
  if (x.is_decided)
    return x.is_plain && x.code == errc::compacted ? errc::outcome_unknown
                                                   : x.code;
  if (x.is_doubtful)
    return x.code == errc::session_ended && !x.is_plain ? x.code
                                                        : errc::outcome_unknown;
  return x.has_any_session && x.code == errc::session_ended ? errc::no_leader
                                                            : x.code;
}

} // namespace caf::raft::core
