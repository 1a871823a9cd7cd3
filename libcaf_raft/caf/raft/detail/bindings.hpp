#pragma once

#include <cstddef>
#include <tuple>
#include <type_traits>
#include <utility>

// A structured binding must name all members of a struct, so a new member would
// break the programs of earlier releases. With these two macros a binding names
// only the first ones, as those of a tuple.

namespace caf::raft::detail {

/// `std::tie` for templates. A call that depends on their parameter is not compiled in each
/// file that merely includes the struct, and a long tuple takes a tenth of a second.
template <size_t, class... Ts>
constexpr std::tuple<Ts&...> tie_lazily(Ts&... xs) {
  return std::tie(xs...);
}

} // namespace caf::raft::detail

/// Lists all members of a struct, in that struct.
#define CAF_RAFT_ALL_MEMBERS(...)                                              \
  template <size_t I = 0>                                                      \
  constexpr auto tie_members() {                                               \
    return ::caf::raft::detail::tie_lazily<I>(__VA_ARGS__);                    \
  }                                                                            \
  template <size_t I>                                                          \
  constexpr auto& get() const {                                                \
    return std::get<I>(::caf::raft::detail::tie_lazily<I>(__VA_ARGS__));       \
  }                                                                            \
  template <size_t I>                                                          \
  constexpr auto& get() {                                                      \
    return std::get<I>(tie_members<I>());                                      \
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
