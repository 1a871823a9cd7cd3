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

/// For a version that is derived from a previous one with timers.
template <class Machine>
concept inherits_timers = has_previous<Machine> && std::derived_from<
  Machine, previous_of<Machine>> && has_timers<previous_of<Machine>>;

/// Only a warning, since this works if no inherited function uses the timers.
template <class Machine>
[[deprecated("this version hides the timers that it inherits, so these never "
             "fire: remove its own member timers")]] void
warn_of_hidden_timers(Machine&) {
  // nop
}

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
    using owner = typename decltype(machine.timers)::machine;
    static_assert(
      std::is_same_v<
        typename owner::commands,
        typename Machine::
          commands> || (inherits_timers<Machine> && std::derived_from<Machine, owner>),
      "the timers of a state machine have the type "
      "caf::raft::in_machine::timers<its_class>");
    if constexpr (inherits_timers<Machine> && std::is_same_v<owner, Machine>)
      detail::warn_of_hidden_timers(machine);
    return &machine.timers;
  } else {
    return nullptr;
  }
}

} // namespace caf::raft::detail
