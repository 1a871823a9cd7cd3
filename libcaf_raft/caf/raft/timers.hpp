#pragma once

#include "caf/raft/timer_table.hpp"
#include "caf/raft/typed_machine.hpp"

namespace caf::raft::in_machine {

/// The timers of a typed state machine: a public member with the name `timers`,
/// and a part of its state.
///
///     struct leases {
///       using commands = caf::raft::list<grant, expire>;
///
///       bool apply(const caf::raft::entry_info& entry, const grant& x) {
///         timers.at(entry.time + 10s, expire{x.name});
///         ...
///       }
///
///       caf::raft::in_machine::timers<leases> timers;
///     };
///
/// @tparam Machine The class that has this member.
template <class Machine>
class timers : public timer_table {
public:
  using machine = Machine;

  /// For `upgrade`: takes the timers of the previous version.
  using timer_table::operator=;

  template <class C>
  timer_key at(wall_time due, const C& command) {
    return timer_table::at(due, encode(command));
  }

  template <class C>
  timer_key when_gone(as_client::session_id client, const C& command) {
    return timer_table::when_gone(client, encode(command));
  }

  /// For a later version that inherits these timers, and has further commands.
  template <std::derived_from<Machine> Version, class C>
  timer_key at(wall_time due, const C& command) {
    return timer_table::at(due, timers<Version>::encode(command));
  }

  template <std::derived_from<Machine> Version, class C>
  timer_key when_gone(as_client::session_id client, const C& command) {
    return timer_table::when_gone(client, timers<Version>::encode(command));
  }

  /// Returns a command as `set` takes it.
  template <class C>
  static bytes encode(const C& command) {
    static_assert(detail::has_timers<Machine>,
                  "these timers would never fire: they must be a public member "
                  "of the state machine with the name timers");
    return typed_machine<Machine>::encode_command(command);
  }
};

} // namespace caf::raft::in_machine
