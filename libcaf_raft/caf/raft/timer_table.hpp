#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/detail/field_kinds.hpp"
#include "caf/raft/time.hpp"
#include "caf/raft/types.hpp"

#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <type_traits>
#include <utility>

namespace caf::raft::in_machine {

/// Identifies a timer of one state machine.
using timer_key = number<struct timer_key_tag>;

/// Commands that a state machine wants to get later, each once. The table is a
/// part of the machine's state: change it only in `apply`, and store it with the
/// rest. The library removes a timer right before it applies its command, and
/// changes nothing else that is stored.
///
/// Typed machines use `timers` (timers.hpp), others return a table
/// from `state_machine::table_of_timers`.
class timer_table {
public:
  /// Is due when its time has come and its client has no open session.
  struct timer {
    wall_time due = wall_time::min();
    as_client::session_id client{};
    bytes command{};
  };

  /// Asks for a command whose `entry_info::time` is `due` or later.
  timer_key at(wall_time due, bytes command);

  /// Asks for a command when this session has ended. It comes at once if the
  /// session has ended already, or if `client` is none.
  timer_key when_gone(as_client::session_id client, bytes command);

  /// Makes sure that the command of a timer never comes, even if it is due.
  /// @returns False if it has come, or if there is no such timer.
  bool cancel(timer_key key);

  /// Cancels all timers. Their keys are not given out again, which they would be after
  /// the assignment of an empty table.
  void clear();

  /// Sets a timer with a key of the caller's choice: for a machine that derives
  /// the table from its own records. A key must never stand for another command.
  /// Such a machine must not call `at` or `when_gone`, whose keys also depend on
  /// timers that have ended.
  void set(timer_key key, timer x);

  size_t size() const {
    return timers_.size();
  }

  // -- for the library --------------------------------------------------------

  using session_test = std::function<bool(as_client::session_id)>;

  /// Calls `f` in order of time for the timers that wait for no open session,
  /// until it returns false.
  void visit(const session_test& is_open,
             const std::function<bool(timer_key, const timer&)>& f);

  /// Must be called when `is_open` changes to false.
  void session_ended(as_client::session_id id);

  /// Removes a timer if it is set and due.
  /// @returns Whether its command is to be applied.
  bool take(timer_key key, wall_time now, const session_test& is_open);

  template <class Archive>
  friend void fields(Archive& ar, timer_table& x) {
    ar(x.last_, x.timers_);
    if constexpr (std::is_same_v<Archive, field_reader>)
      x.loaded();
  }

private:
  void loaded();

  timer_key last_;
  std::map<timer_key, timer> timers_;
  /// Each timer is in one of these: in `by_client_` once its session was found
  /// to be open. So they differ between members, and are not stored.
  std::set<std::pair<wall_time, timer_key>> by_time_;
  std::set<std::pair<as_client::session_id, timer_key>> by_client_;
};

} // namespace caf::raft::in_machine
