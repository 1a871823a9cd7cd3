#pragma once

#include "caf/raft/detail/machine_rules.hpp"
#include "caf/raft/detail/members.hpp"
#include "caf/raft/state_machine.hpp"

#include <concepts>
#include <memory>
#include <type_traits>

namespace caf::raft::detail {

template <class Machine>
concept has_timers = requires(Machine& x) {
  { std::addressof(x.timers) } -> std::convertible_to<in_machine::timer_table*>;
};

/// Returns the timers of a typed machine; null if it has none.
template <class Machine>
in_machine::timer_table* timers_of(Machine& machine) {
  if constexpr (
    declares_plain_state<
      Machine> && !has_own_fields<Machine> && !has_save<Machine> && !has_view<Machine>) {
    auto check = []<class... Ts>(Ts&...) {
      static_assert(
        (0 + ... + int{std::convertible_to<Ts*, in_machine::timer_table*>})
          == int{has_timers<Machine>},
        "a state machine keeps all its timers in one public "
        "member with the name timers");
    };
    std::apply(check, detail::tied_members(machine));
  }
  if constexpr (has_timers<Machine>) {
    static_assert(
      std::is_same_v<typename decltype(machine.timers)::machine::commands,
                     typename Machine::commands>,
      "the timers of a state machine have the type "
      "caf::raft::in_machine::timers<its_class>");
    return &machine.timers;
  } else {
    return nullptr;
  }
}

} // namespace caf::raft::detail
