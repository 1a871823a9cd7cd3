#pragma once

// Makes the types of messages known to CAF. CAF 1.x sends only those that have
// a number, and are in a table of the process. CAF 0.17 has no such table, but
// needs a permission for types that it cannot serialize.

#include "caf/raft/actor.hpp"
#include "caf/raft/assert.hpp"
#include "caf/raft/list.hpp"

#include <caf/init_global_meta_objects.hpp>

#if CAF_MAJOR_VERSION < 1
#  include <caf/make_message.hpp>
#endif

#include <cstdlib>
#include <string_view>
#include <type_traits>

namespace caf::raft {

namespace detail {

template <class... Ts, class... Us>
list<Ts..., Us...> operator+(list<Ts...>, list<Us...>);

template <class... Lists>
using joined = decltype((list<>{} + ... + Lists{}));

template <template <class...> class List, class... Signatures>
list<typename message_of<Signatures>::type...> messages_in(List<Signatures...>);

/// The messages that some handles take.
template <class... Handles>
using messages_to
  = joined<decltype(detail::messages_in(typename Handles::signatures{}))...>;

/// Gives a list of messages the type ids from `First` on. A message may occur
/// twice, or have an id already: it keeps its first one.
template <type_id_t First, class List>
struct message_block {
  using messages = List;

  static constexpr type_id_t begin = First;
  static constexpr type_id_t end = First + messages::size;
  static_assert(messages::size <= 250);
};

template <class T, class Block>
concept message_in = Block::messages::template has<T>;

/// Adds the types of the library to the table. Has no effect after the first
/// call.
void init_library_types();

inline void init_caf_types() {
#if CAF_MAJOR_VERSION >= 1
  caf::core::init_global_meta_objects();
  caf::io::middleman::init_global_meta_objects();
#endif
}

template <class... Blocks>
void init_types() {
#if CAF_MAJOR_VERSION >= 1
  (caf::init_global_meta_objects<Blocks>(), ...);
#endif
}

/// Returns whether a message of this type compiles.
template <class T>
constexpr bool is_registered() {
  using sent = caf::detail::strip_and_convert_t<T>;
#if CAF_MAJOR_VERSION >= 1
  return caf::detail::is_complete<type_id<sent>>;
#else
  using stored = typename unbox_message_element<sent>::type;
  return is_serializable_or_whitelisted<stored>::value;
#endif
}

/// Reports missing registrations with one error for each source file, in place
/// of hundreds of CAF. Use it only in the bodies of function templates: they
/// are compiled last, so `CAF_RAFT_REGISTER` may come after their callers.
template <bool IsComplete>
struct registration {
  static_assert(IsComplete,
                "CAF does not know the commands, queries or answers of this "
                "state machine: write CAF_RAFT_REGISTER(its_class) after the "
                "class, outside of any namespace");
  static constexpr bool is_complete = IsComplete;
};

template <class... Ts>
using registration_of = registration<(is_registered<Ts>() && ...)>;

/// Returns whether CAF can send messages of this type.
template <class T>
bool is_message_type() {
#if CAF_MAJOR_VERSION >= 1
  if constexpr (registration_of<T>::is_complete)
    return caf::detail::global_meta_object_or_null(type_id_v<T>) != nullptr;
#endif
  return CAF_MAJOR_VERSION < 1;
}

#if CAF_MAJOR_VERSION < 1

template <class T, class Block>
concept unsafe_message_in
  = message_in<T, Block> && !caf::detail::is_serializable<T>::value;

#else

/// A message that has its id from this block: CAF already has ids for some
/// types, such as `std::string`.
template <class T, class Block>
concept named_in = message_in<T, Block> &&(type_id_v<T> >= Block::begin
                                           && type_id_v<T> < Block::end);

template <type_id_t Id, class Block>
concept id_in = (Id >= Block::begin && Id < Block::end);

template <type_id_t Id, class Block>
using message_at =
  typename Block::messages::template at<static_cast<size_t>(Id)
                                        - static_cast<size_t>(Block::begin)>;

template <class T>
constexpr std::string_view unique_name() {
  return __PRETTY_FUNCTION__;
}

/// Adds a block to the table. Ends the program if it has also registered other
/// state machines with the type ids of this block.
template <class Block>
bool init_messages() {
  init_library_types();
  auto* known = caf::detail::global_meta_object_or_null(Block::begin);
  if (known != nullptr && known->type_name != type_name_by_id_v<Block::begin>) {
    write_last_words("two uses of CAF_RAFT_REGISTER in one program have the "
                     "same type ids. Join their lists, or use "
                     "CAF_RAFT_REGISTER_FROM for one of them");
    std::abort();
  }
  init_types<Block>();
  return true;
}

/// Initialized before `main`.
template <class Block>
inline const bool messages_are_known = init_messages<Block>();

#endif

} // namespace detail

/// Adds the types of CAF, of the library and of an application to the table:
///
///     caf::raft::init_global_meta_objects<caf::id_block::shop>();
///
/// Does nothing with CAF 0.17. `configure` and `CAF_RAFT_REGISTER` call this
/// function, so that only applications with type ids of their own need it.
/// @pre The process has not created an actor system yet.
template <class... Blocks>
void init_global_meta_objects() {
  detail::init_library_types();
  detail::init_types<Blocks...>();
}

} // namespace caf::raft

// CAF_RAFT_NUMBER_MESSAGES lets the messages of a `message_block` compile, and
// CAF_RAFT_INIT_MESSAGES adds them to the table before `main`.

#if CAF_MAJOR_VERSION < 1

#  define CAF_RAFT_NUMBER_MESSAGES(...)                                        \
    namespace caf {                                                            \
    template <class T>                                                         \
    requires raft::detail::unsafe_message_in<T, __VA_ARGS__>                   \
    struct allowed_unsafe_message_type<T> : std::true_type {};                 \
    }

#  define CAF_RAFT_INIT_MESSAGES(...)

#else

#  define CAF_RAFT_NUMBER_MESSAGES(...)                                        \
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
    }

#  define CAF_RAFT_INIT_MESSAGES(...)                                          \
    namespace caf {                                                            \
    template const bool raft::detail::messages_are_known<__VA_ARGS__>;         \
    }

#endif
