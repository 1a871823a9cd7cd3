#pragma once

// Registers the messages of state machines with CAF, which never serializes
// them. The same for both lines of CAF: message_types.hpp has what differs.
// group.hpp includes this file.

#include "caf/raft/actor.hpp"
#include "caf/raft/client.hpp"
#include "caf/raft/compat/message_types.hpp"
#include "caf/raft/list.hpp"
#include "caf/raft/typed_machine.hpp"

/// Registers the commands, queries and answers of up to eight state machines.
/// Use it after the classes, outside of any namespace:
///
///     CAF_RAFT_REGISTER(counter, shop::orders)
///
/// State machines whose answers have a type in common, such as
/// `std::optional<std::string>`, must be registered together.
#define CAF_RAFT_REGISTER(...)                                                 \
  CAF_RAFT_REGISTER_FROM(raft::detail::first_machine_type_id, __VA_ARGS__)

/// As above, for a second use in one program, for example by a library: with CAF
/// 1.x their messages need other type ids. Up to 250 are used, from `first_id`
/// on.
#define CAF_RAFT_REGISTER_FROM(first_id, ...)                                  \
  CAF_RAFT_REGISTER_TYPES(                                                     \
    raft::detail::message_block<first_id, raft::detail::registered_messages<   \
                                            CAF_RAFT_GLOBAL(__VA_ARGS__)>>)

#define CAF_RAFT_REGISTER_TYPES(...)                                           \
  CAF_RAFT_NUMBER_MESSAGES(__VA_ARGS__)                                        \
  CAF_RAFT_INIT_MESSAGES(__VA_ARGS__)

// Puts `::` in front of up to eight names, so that those in `caf` do not hide
// them.
#define CAF_RAFT_GLOBAL(x, ...) ::x __VA_OPT__(, CAF_RAFT_GLOBAL_7(__VA_ARGS__))
#define CAF_RAFT_GLOBAL_7(x, ...)                                              \
  ::x __VA_OPT__(, CAF_RAFT_GLOBAL_6(__VA_ARGS__))
#define CAF_RAFT_GLOBAL_6(x, ...)                                              \
  ::x __VA_OPT__(, CAF_RAFT_GLOBAL_5(__VA_ARGS__))
#define CAF_RAFT_GLOBAL_5(x, ...)                                              \
  ::x __VA_OPT__(, CAF_RAFT_GLOBAL_4(__VA_ARGS__))
#define CAF_RAFT_GLOBAL_4(x, ...)                                              \
  ::x __VA_OPT__(, CAF_RAFT_GLOBAL_3(__VA_ARGS__))
#define CAF_RAFT_GLOBAL_3(x, ...)                                              \
  ::x __VA_OPT__(, CAF_RAFT_GLOBAL_2(__VA_ARGS__))
#define CAF_RAFT_GLOBAL_2(x, ...)                                              \
  ::x __VA_OPT__(, CAF_RAFT_GLOBAL_1(__VA_ARGS__))
#define CAF_RAFT_GLOBAL_1(x) ::x

namespace caf::raft::detail {

template <class Machine, class... Cs, class... Qs>
auto messages_of(list<Cs...>, list<Qs...>)
  -> list<Cs..., Qs...,
          typename typed_machine<Machine>::template applied_type<Cs>...,
          typename typed_machine<Machine>::template answer_type<Qs>...>;

/// The messages between some state machines and their clients.
template <class... Machines>
using machine_messages = joined<decltype(detail::messages_of<Machines>(
  typename typed_machine<Machines>::commands{},
  typename typed_machine<Machines>::queries{}))...>;

template <class... Ts>
bool are_message_types(list<Ts...>) {
  return (is_message_type<Ts>() && ...);
}

/// Returns whether CAF can send all messages of a state machine.
template <class Machine>
bool has_known_messages() {
  return detail::are_message_types(machine_messages<Machine>{});
}

} // namespace caf::raft::detail
