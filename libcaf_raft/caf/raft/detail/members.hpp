#pragma once

#include <concepts>
#include <cstddef>
#include <exception>
#include <memory>
#include <tuple>
#include <type_traits>

// Finds the members of a plain struct, so that an application does not have to
// list them.

namespace caf::raft::detail {

/// A struct whose members are public, without constructors or base classes.
template <class T>
concept plain_struct = std::is_class_v<T> && std::is_aggregate_v<
  T> && std::default_initializable<T>;

/// Stands for a value of any type. Never used when the program runs.
struct any_value {
  template <class T>
  operator T() const {
    std::terminate();
  }
};

constexpr size_t max_found_members = 12;

/// Returns the number of members: the most values that can initialize the
/// struct. Stops above `max_found_members`.
template <class T, class... Values>
constexpr size_t count_members() {
  if constexpr (sizeof...(Values) > max_found_members)
    return sizeof...(Values);
  else if constexpr (requires { T{Values{}..., any_value{}}; })
    return count_members<T, Values..., any_value>();
  else
    return sizeof...(Values);
}

/// Returns references to all members of a plain struct, in order. If they were
/// miscounted, for example because one is an array of C, this does not compile.
template <class T>
constexpr auto tied_members(T& x) {
  constexpr auto count = count_members<T>();
  static_assert(count > 0 || std::is_empty_v<T>,
                "fields cannot find the members of this struct: list them in a "
                "function fields");
  static_assert(count <= max_found_members,
                "fields finds at most 12 members of a struct: list them in a "
                "function fields");
  if constexpr (requires {
                  std::tuple_size<T>::value;
                  x.tie_members();
                }) {
    // A binding would leave out some (bindings.hpp).
    static_assert(std::tuple_size_v<decltype(x.tie_members())> == count);
    return x.tie_members();
  } else if constexpr (count == 1) {
    auto& [a] = x;
    return std::tie(a);
  } else if constexpr (count == 2) {
    auto& [a, b] = x;
    return std::tie(a, b);
  } else if constexpr (count == 3) {
    auto& [a, b, c] = x;
    return std::tie(a, b, c);
  } else if constexpr (count == 4) {
    auto& [a, b, c, d] = x;
    return std::tie(a, b, c, d);
  } else if constexpr (count == 5) {
    auto& [a, b, c, d, e] = x;
    return std::tie(a, b, c, d, e);
  } else if constexpr (count == 6) {
    auto& [a, b, c, d, e, g] = x;
    return std::tie(a, b, c, d, e, g);
  } else if constexpr (count == 7) {
    auto& [a, b, c, d, e, g, h] = x;
    return std::tie(a, b, c, d, e, g, h);
  } else if constexpr (count == 8) {
    auto& [a, b, c, d, e, g, h, i] = x;
    return std::tie(a, b, c, d, e, g, h, i);
  } else if constexpr (count == 9) {
    auto& [a, b, c, d, e, g, h, i, j] = x;
    return std::tie(a, b, c, d, e, g, h, i, j);
  } else if constexpr (count == 10) {
    auto& [a, b, c, d, e, g, h, i, j, k] = x;
    return std::tie(a, b, c, d, e, g, h, i, j, k);
  } else if constexpr (count == 11) {
    auto& [a, b, c, d, e, g, h, i, j, k, l] = x;
    return std::tie(a, b, c, d, e, g, h, i, j, k, l);
  } else if constexpr (count == 12) {
    auto& [a, b, c, d, e, g, h, i, j, k, l, m] = x;
    return std::tie(a, b, c, d, e, g, h, i, j, k, l, m);
  } else {
    return std::tuple{};
  }
}

/// The place of an object that is never constructed.
template <class T>
union place_for {
  constexpr place_for() : nothing() {
    // nop
  }

  constexpr ~place_for() {
    // nop
  }

  char nothing;
  T value;
};

template <class T>
inline place_for<T> place_of_sample{};

struct member_address {
  const void* value = nullptr;
};

template <class T, size_t Number>
constexpr member_address address_of_member() {
  auto members = detail::tied_members(place_of_sample<T>.value);
  return {std::addressof(std::get<Number>(members))};
}

/// Compilers write an address as the expression that leads to it.
template <member_address Address>
const char* signature_with() {
  return __PRETTY_FUNCTION__;
}

/// Returns a text that ends with the name of a member of a plain struct; an
/// empty one if its address is not known at compile time.
template <class T, size_t Number>
const char* member_signature() {
  if constexpr (requires { signature_with<address_of_member<T, Number>()>(); })
    return signature_with<address_of_member<T, Number>()>();
  else
    return "";
}

} // namespace caf::raft::detail
