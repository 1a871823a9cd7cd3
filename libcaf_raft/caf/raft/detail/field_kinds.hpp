#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/detail/members.hpp"
#include "caf/raft/stored_as.hpp"

#include <array>
#include <chrono>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

// The types that fields.hpp supports, and how it stores each.

namespace caf::raft {

class field_writer;

class field_reader;

/// A type that lists its members for this kind of archive.
template <class Archive, class T>
concept has_fields = requires(Archive& ar, T& x) {
  fields(ar, x);
};

namespace detail {

template <class T, template <class...> class Of>
inline constexpr bool is_a = false;

template <template <class...> class Of, class... Ts>
inline constexpr bool is_a<Of<Ts...>, Of> = true;

template <class T>
inline constexpr bool is_array = false;

template <class T, size_t N>
inline constexpr bool is_array<std::array<T, N>> = true;

template <class T>
concept steady_time
  = is_a<T, std::chrono::time_point> && std::same_as<typename T::clock,
                                                     std::chrono::steady_clock>;

template <class T>
concept tuple_like = is_a<T, std::pair> || is_a<T, std::tuple>;

/// `char` and `wchar_t` have a sign on some processors only.
template <class T>
constexpr bool has_portable_sign() {
  if constexpr (std::is_enum_v<T>)
    return has_portable_sign<std::underlying_type_t<T>>();
  else
    return !std::is_same_v<T, char> && !std::is_same_v<T, wchar_t>;
}

/// For example `std::deque`.
template <class T>
concept sequence = requires(T& x) {
  x.clear();
  { x.emplace_back() } -> std::same_as<typename T::value_type&>;
};

/// For example `nlohmann::json`. Such a value is not always a list, and a number is its own element.
template <class T>
concept dynamic_value
  = std::same_as<T, typename T::value_type> && !requires(T & x) {
  x.resize(0);
};

/// A set or map, ordered or not, that has each key only once.
template <class T>
concept keyed = requires {
  typename T::key_type;
  typename T::insert_return_type;
};

template <class T>
concept keyed_map = keyed<T> && requires {
  typename T::mapped_type;
};

/// The type into which an element of a container or `std::optional` is read.
template <class T>
struct element_of {
  using type = typename T::value_type;
};

template <keyed_map T>
struct element_of<T> {
  using type = std::pair<typename T::key_type, typename T::mapped_type>;
};

template <class T>
inline constexpr bool has_new_elements
  = std::default_initializable<typename element_of<T>::type>;

template <class... Ts>
inline constexpr bool has_new_elements<
  std::variant<Ts...>> = (std::default_initializable<Ts> && ...);

enum class field_kind : uint8_t {
  boolean,
  number,
  floating,
  /// A string, `bytes` or an array of bytes.
  raw,
  /// Any other array, sequence, set or map.
  container,
  optional,
  variant,
  /// A type with members: may get more of them at its end.
  record,
  /// See `stored_as`.
  converted,
  // -- not supported ----------------------------------------------------------
  constant,
  long_double,
  bits,
  without_new_elements,
  other,
};

template <class T>
constexpr field_kind kind_of_container(field_kind kind) {
  return has_new_elements<T> ? kind : field_kind::without_new_elements;
}

/// The order matters: an application may have its own `fields` for any type that
/// comes after those, for example for times and maps, since the first release
/// supported only what comes before. Its data must stay readable.
template <class T>
constexpr field_kind kind_of() {
  if constexpr (std::is_const_v<T>)
    return field_kind::constant;
  else if constexpr (std::is_same_v<T, bool>)
    return field_kind::boolean;
  else if constexpr (std::is_integral_v<T> || std::is_enum_v<T>)
    return field_kind::number;
  else if constexpr (std::is_same_v<T, std::string> || std::is_same_v<T, bytes>)
    return field_kind::raw;
  else if constexpr (std::is_same_v<T, std::vector<bool>>)
    return field_kind::bits;
  else if constexpr (is_a<T, std::vector>)
    return kind_of_container<T>(field_kind::container);
  else if constexpr (has_fields<field_writer, T> || has_fields<field_reader, T>)
    return field_kind::record;
  else if constexpr (requires { typename stored_as<T>::type; })
    return field_kind::converted;
  else if constexpr (std::is_same_v<T, long double>)
    return field_kind::long_double;
  else if constexpr (std::is_floating_point_v<T>)
    return field_kind::floating;
  else if constexpr (is_array<T>)
    return std::is_same_v<typename T::value_type, std::byte>
             ? field_kind::raw
             : field_kind::container;
  else if constexpr (is_a<T, std::optional>)
    return kind_of_container<T>(field_kind::optional);
  else if constexpr (is_a<T, std::variant>)
    return kind_of_container<T>(field_kind::variant);
  else if constexpr (keyed<T> || (sequence<T> && !dynamic_value<T>) )
    return kind_of_container<T>(field_kind::container);
  else if constexpr (tuple_like<T> || plain_struct<T>)
    return field_kind::record;
  else
    return field_kind::other;
}

/// Returns whether a type is a record, which has bounds (record_bounds.hpp).
template <class T>
constexpr bool is_record() {
  if constexpr (kind_of<T>() == field_kind::converted)
    return is_record<typename stored_as<T>::type>();
  else
    return kind_of<T>() == field_kind::record;
}

/// Passes the members of a record to an archive.
template <class Archive, class T>
void list_members(Archive& ar, T& x) {
  if constexpr (has_fields<Archive, T>)
    fields(ar, x);
  else if constexpr (tuple_like<T>)
    std::apply(ar, x);
  else if constexpr (plain_struct<T>)
    std::apply(ar, detail::tied_members(x));
}

/// Reports why `fields` does not support a type, with one error for writing and
/// reading.
template <class T>
struct field_rules {
private:
  static constexpr auto kind = kind_of<T>();

  static_assert(kind != field_kind::constant,
                "fields must take its object as T&, not as const T&: it is "
                "used for reading, too");
  static_assert(kind != field_kind::number || sizeof(T) <= 8,
                "fields takes integers of 64 bits at most");
  static_assert(kind != field_kind::long_double,
                "fields takes double and float, but no long double, which "
                "differs between processors");
  static_assert(kind != field_kind::bits,
                "fields takes no std::vector<bool>: use a vector of uint8_t");
  static_assert(kind != field_kind::converted || !steady_time<T>,
                "fields takes no time of std::chrono::steady_clock, which "
                "begins anew with each start of a machine: use system_clock");
  static_assert(kind != field_kind::without_new_elements,
                "fields reads into new elements, so what containers, "
                "std::optional and std::variant hold needs a default "
                "constructor");
  static_assert(kind != field_kind::other,
                "fields takes numbers, enums, bool, std::string, "
                "caf::raft::bytes, std::chrono, containers, std::optional, "
                "std::variant, plain structs of these, and types with a "
                "function fields in their namespace or with "
                "caf::raft::stored_as");
};

} // namespace detail

} // namespace caf::raft
