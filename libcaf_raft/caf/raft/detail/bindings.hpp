#pragma once

#include <cstddef>
#include <tuple>
#include <type_traits>
#include <utility>

// A structured binding must name all members of a struct, so a new member would
// break the programs of earlier releases. With these two macros a binding names
// only the first ones, as those of a tuple.

/// Lists all members of a struct, in that struct.
#define CAF_RAFT_ALL_MEMBERS(...)                                              \
  constexpr auto tie_members() {                                               \
    return std::tie(__VA_ARGS__);                                              \
  }                                                                            \
  template <size_t I>                                                          \
  constexpr auto& get() const {                                                \
    return std::get<I>(std::tie(__VA_ARGS__));                                 \
  }                                                                            \
  template <size_t I>                                                          \
  constexpr auto& get() {                                                      \
    return std::get<I>(tie_members());                                         \
  }

// NOLINTBEGIN(bugprone-macro-parentheses): the argument is a type.
/// Says how many of them were released. Use it outside of any namespace.
#define CAF_RAFT_BOUND_MEMBERS(name, count)                                    \
  template <>                                                                  \
  struct std::tuple_size<name> : std::integral_constant<size_t, count> {};     \
  template <size_t I>                                                          \
  struct std::tuple_element<I, name>                                           \
    : std::remove_reference<decltype(std::declval<name&>().get<I>())> {};
// NOLINTEND(bugprone-macro-parentheses)
