#pragma once

#include "caf/raft/timer_table.hpp"
#include "caf/raft/typed_machine.hpp"

#include <cstddef>

namespace caf::raft {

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
///       caf::raft::replicated_timers<commands> timers;
///     };
///
/// @tparam Commands The commands of the machine. They are stored as in the log.
template <class Commands>
class replicated_timers : public timer_table {
public:
  using commands = Commands;

  /// For `upgrade`: takes the timers of the previous version.
  using timer_table::operator=;

  template <class C>
  timer_key at(wall_time due, const C& command) {
    return timer_table::at(due, encode(command));
  }

  template <class C>
  timer_key when_gone(session_id client, const C& command) {
    return timer_table::when_gone(client, encode(command));
  }

  /// Returns a command as `set` takes it.
  template <class C>
  static bytes encode(const C& command) {
    static_assert(Commands::template has<C>,
                  "this type is not one of the commands of the state machine");
    auto result = codec<C>::encode(command);
    result.insert(result.begin(),
                  static_cast<std::byte>(Commands::template place<C>()));
    return result;
  }
};

} // namespace caf::raft
