#pragma once

// Registers the messages of state machines with CAF, which never serializes
// them. group.hpp includes this file.

#include "caf/raft/actor.hpp"
#include "caf/raft/assert.hpp"
#include "caf/raft/compat/message_types.hpp"
#include "caf/raft/detail/type_ids.hpp"
#include "caf/raft/typed_machine.hpp"

#include <cstdlib>
#include <string_view>
#include <tuple>
#include <type_traits>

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
    raft::detail::message_block<first_id, CAF_RAFT_GLOBAL(__VA_ARGS__)>)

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

template <class... Ts, class... Us>
list<Ts..., Us...> operator+(list<Ts...>, list<Us...>);

template <class Machine, class... Cs, class... Qs>
auto messages_of(list<Cs...>, list<Qs...>)
  -> list<Cs..., Qs...,
          typename typed_machine<Machine>::template applied_type<Cs>...,
          typename typed_machine<Machine>::template answer_type<Qs>...>;

/// The messages between some state machines and their clients, with type ids
/// from `First` on.
template <type_id_t First, class... Machines>
struct message_block {
  using messages = decltype((list<>{} + ...
                             + detail::messages_of<Machines>(
                               typename typed_machine<Machines>::commands{},
                               typename typed_machine<Machines>::queries{})));

  static constexpr type_id_t begin = First;
  static constexpr type_id_t end = First + messages::size;
  static_assert(messages::size <= 250);
};

template <class T, class Block>
concept message_in = Block::messages::template has<T>;

template <class... Ts>
bool are_message_types(list<Ts...>) {
  return (is_message_type<Ts>() && ...);
}

/// Returns whether CAF can send all messages of a state machine.
template <class Machine>
bool has_known_messages() {
  using machine = typed_machine<Machine>;
  using messages = decltype(detail::messages_of<Machine>(
    typename machine::commands{}, typename machine::queries{}));
  return detail::are_message_types(messages{});
}

} // namespace caf::raft::detail

#if CAF_MAJOR_VERSION < 1

namespace caf::raft::detail {

/// CAF needs a permission for types that it cannot serialize.
template <class T, class Block>
concept unsafe_message_in
  = message_in<T, Block> && !caf::detail::is_serializable<T>::value;

} // namespace caf::raft::detail

#  define CAF_RAFT_REGISTER_TYPES(...)                                         \
    namespace caf {                                                            \
    template <class T>                                                         \
    requires raft::detail::unsafe_message_in<T, __VA_ARGS__>                   \
    struct allowed_unsafe_message_type<T> : std::true_type {};                 \
    }

#else

namespace caf::raft::detail {

/// Whether a message has its id from this block: CAF already has ids for some
/// types, such as `std::string`.
template <class T, class Block>
concept named_in = message_in<T, Block> &&(type_id_v<T> >= Block::begin
                                           && type_id_v<T> < Block::end);

template <type_id_t Id, class Block>
concept id_in = (Id >= Block::begin && Id < Block::end);

template <class... Ts>
std::tuple<std::type_identity<Ts>...> as_tuple(list<Ts...>);

template <type_id_t Id, class Block>
using message_at = typename std::tuple_element_t<
  Id - Block::begin,
  decltype(detail::as_tuple(typename Block::messages{}))>::type;

template <class T>
constexpr std::string_view unique_name() {
  return __PRETTY_FUNCTION__;
}

/// Ends the program if it has also registered other state machines with the
/// type ids of this block.
template <class Block>
void check_type_ids() {
  auto* known = caf::detail::global_meta_object_or_null(Block::begin);
  if (known == nullptr || known->type_name == type_name_by_id_v<Block::begin>)
    return;
  write_last_words("two uses of CAF_RAFT_REGISTER in one program have the same "
                   "type ids. Join their lists, or use CAF_RAFT_REGISTER_FROM "
                   "for one of them");
  std::abort();
}

template <class Block>
bool init_messages() {
  init_library_types();
  check_type_ids<Block>();
  init_types<Block>();
  return true;
}

/// Initialized before `main`.
template <class Block>
inline const bool messages_are_known = init_messages<Block>();

} // namespace caf::raft::detail

#  define CAF_RAFT_REGISTER_TYPES(...)                                         \
    namespace caf {                                                            \
    template <class T>                                                         \
    requires raft::detail::message_in<T, __VA_ARGS__>                          \
    struct type_id<T> {                                                        \
      static constexpr type_id_t value                                         \
        = __VA_ARGS__::begin + __VA_ARGS__::messages::template place<T>();     \
    };                                                                         \
    template <class T>                                                         \
    requires raft::detail::named_in<T, __VA_ARGS__>                            \
    struct type_name<T> {                                                      \
      static constexpr std::string_view value                                  \
        = raft::detail::unique_name<T>();                                      \
    };                                                                         \
    template <class T>                                                         \
    requires raft::detail::named_in<T, __VA_ARGS__>                            \
    struct allowed_unsafe_message_type<T> : std::true_type {};                 \
    template <type_id_t Id>                                                    \
    requires raft::detail::id_in<Id, __VA_ARGS__>                              \
    struct type_by_id<Id> {                                                    \
      using type = raft::detail::message_at<Id, __VA_ARGS__>;                  \
    };                                                                         \
    template <type_id_t Id>                                                    \
    requires raft::detail::id_in<Id, __VA_ARGS__>                              \
    struct type_name_by_id<Id> {                                               \
      static constexpr std::string_view value                                  \
        = raft::detail::unique_name<type_by_id_t<Id>>();                       \
    };                                                                         \
    template const bool raft::detail::messages_are_known<__VA_ARGS__>;         \
    }

#endif
