#pragma once

#include <cstddef>
#include <tuple>
#include <type_traits>

namespace caf::raft {

/// A list of types, such as the commands of a state machine.
template <class... Ts>
struct list {
  static constexpr size_t size = sizeof...(Ts);

  template <class T>
  static constexpr bool has = (std::is_same_v<T, Ts> || ...);

  template <size_t Place>
  using at = std::tuple_element_t<Place, std::tuple<Ts...>>;

  /// Returns the position of a type in the list.
  template <class T>
  static constexpr size_t place() {
    size_t result = 0;
    bool found = false;
    ((found = found || std::is_same_v<T, Ts>, result += found ? 0 : 1), ...);
    return result;
  }

  /// Calls `fun` with the type at a position, as a `std::type_identity`.
  /// @returns Whether there is a type at that position.
  template <class F>
  static bool visit([[maybe_unused]] size_t place, [[maybe_unused]] F fun) {
    [[maybe_unused]] size_t i = 0;
    return ((i++ == place ? (fun(std::type_identity<Ts>{}), true) : false)
            || ...);
  }
};

} // namespace caf::raft
