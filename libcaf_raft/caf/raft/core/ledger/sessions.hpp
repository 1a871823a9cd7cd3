#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/error.hpp"
#include "caf/raft/time.hpp"
#include "caf/raft/types.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace caf::raft::core {

using as_client::operation_id;
using as_client::session_id;

/// The end of an operation.
struct kept_operation {
  uint64_t number = 0;
  /// The entry that has applied it. None: it never will be applied.
  entry_id entry{};
  /// Empty if it is not kept. A string, since short ones need no allocation.
  std::optional<std::string> answer{};
};

/// The sessions of a group's clients (§6.3). All times are replicated ones, so
/// that a session ends at the same entry on every member.
///
/// A session keeps the end of each operation from some number on. Lower numbers
/// are *too late*, like all of a session that has ended: they are not applied,
/// and nothing is said about their past. So forgetting is always safe.
///
/// Members may keep different answers, so nothing else depends on those. The
/// limits decide what is applied: they are part of the format of the log.
class sessions {
public:
  static constexpr size_t max_sessions = 16384;
  static constexpr timespan max_time_to_live = std::chrono::hours(365 * 24);

  /// The most operations that one session keeps, and that all of them keep.
  static constexpr size_t max_kept = 4096;
  static constexpr size_t max_kept_in_all = 262144;

  /// The largest answer that is kept, and the size of all of them.
  static constexpr size_t max_answer_bytes = 1 << 20;
  static constexpr size_t max_answer_bytes_in_all = 8 << 20;

  /// The time that clients have to reach a new leader. Those in other processes
  /// look for one twice a second, and try to connect as often.
  static constexpr timespan max_grace = std::chrono::seconds(2);

  struct past {
    bool is_too_late = false;
    /// Null if the operation is new or too late. Valid until the next change.
    const kept_operation* end = nullptr;
    /// The session, unless it is hidden from the state machine.
    session_id client{};
  };

  /// @returns `rejected` if too many are open, or `invalid_argument`.
  errc open(session_id id, timespan time_to_live, wall_time now,
            bool is_hidden = false);

  /// @returns Whether the session is open.
  bool renew(session_id id, wall_time now);

  /// @returns Whether the session was open.
  bool close(session_id id);

  /// Renews the session of an operation, forgets its numbers below `done_below`,
  /// and looks the operation up.
  past use(operation_id id, uint64_t done_below, wall_time now);

  /// Notes the end of an operation.
  /// @pre `use` has just found it to be new.
  void keep(operation_id id, entry_id entry, std::optional<bytes_view> answer);

  /// Call it before `expire`. Nobody could renew a session while there was no
  /// leader, so in a new term each has at least its time to live or `max_grace`
  /// left, whichever is less.
  void enter_term(term_t term, wall_time now);

  /// Ends the sessions whose time is up, and returns them.
  std::vector<session_id> expire(wall_time now);

  bool is_open(session_id id) const {
    return open_.contains(id);
  }

  /// When an operation is needed to end the next session; empty if none is open.
  /// In a new term one is needed at once, since `max_grace` counts from it.
  std::optional<wall_time> next_due(term_t term) const;

  /// Restores what `fields` leaves out.
  void loaded();

  template <class Archive>
  friend void fields(Archive& ar, sessions& x) {
    ar(x.open_, x.term_);
  }

private:
  struct session {
    timespan time_to_live{};
    wall_time ends{};
    /// Lower numbers are too late.
    uint64_t first = 1;
    /// In order of their numbers.
    std::deque<kept_operation> kept{};
    bool is_hidden = false;
  };

  void end_at(session_id id, session& x, wall_time time);
  void forget_oldest(session& x);
  void forget_answer(kept_operation& x);
  void trim_sessions();
  void trim_answers();

  std::map<session_id, session> open_;
  /// The term of the last operation.
  term_t term_;
  std::set<std::pair<wall_time, session_id>> ends_;
  size_t kept_ = 0;
  size_t answer_bytes_ = 0;
};

} // namespace caf::raft::core
