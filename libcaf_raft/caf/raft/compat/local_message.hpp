#pragma once

// Puts values into messages. For each type and in each source file, the templates
// of CAF 0.17 generate about a hundred functions. These need three.

#include "caf/raft/compat/version.hpp"

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/message.hpp>
#include <caf/type_id.hpp>

#if CAF_MAJOR_VERSION < 1
#  include <caf/deep_to_string.hpp>
#  include <caf/deserializer.hpp>
#  include <caf/make_message.hpp>
#  include <caf/serializer.hpp>
#  include <caf/type_nr.hpp>
#endif

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <new>
#include <string>
#include <type_traits>
#include <typeinfo>
#include <utility>

namespace caf::raft::detail {

#if CAF_MAJOR_VERSION >= 1

/// Identifies the type of a value in a message.
using value_tag = type_id_t;

template <class T>
constexpr value_tag tag_of = type_id_v<T>;

/// A message to an actor in this process.
template <class T>
mailbox_element_ptr
local_parcel(strong_actor_ptr from, message_id id, T&& msg) {
  return make_mailbox_element(std::move(from), id, std::forward<T>(msg));
}

/// The same as `make_message`.
template <class... Ts>
caf::message message_with(Ts&&... xs) {
  return make_message(std::forward<Ts>(xs)...);
}

#else

/// Identifies the type of a value in a message.
struct value_tag {
  /// Zero unless the type is one of CAF's own.
  uint16_t number;
  const std::type_info* info;
};

template <class T>
constexpr value_tag tag_of{type_nr<T>::value, &typeid(T)};

/// What CAF does with a value that may leave the process.
struct value_format {
  caf::error (*save)(serializer&, void*);
  caf::error (*load)(deserializer&, void*);
  std::string (*print)(const void*);
};

/// What a message needs to know of the type of a value.
struct value_type {
  value_tag tag;
  size_t size;
  size_t alignment;
  void (*copy)(void* to, const void* from);
  void (*move)(void* to, void* from);
  void (*destroy)(void*);
  /// Null for the types that CAF calls unsafe.
  const value_format* format;
};

template <class T>
struct value_functions {
  static void copy(void* to, const void* from) {
    ::new (to) T(*static_cast<const T*>(from));
  }

  static void move(void* to, void* from) {
    ::new (to) T(static_cast<T&&>(*static_cast<T*>(from)));
  }

  static void destroy(void* x) {
    static_cast<T*>(x)->~T();
  }

  static caf::error save(serializer& sink, void* x) {
    return sink(*static_cast<T*>(x));
  }

  static caf::error load(deserializer& source, void* x) {
    return source(*static_cast<T*>(x));
  }

  static std::string print(const void* x) {
    return deep_to_string(*static_cast<const T*>(x));
  }
};

template <class T>
inline constexpr value_format format_of{&value_functions<T>::save,
                                        &value_functions<T>::load,
                                        &value_functions<T>::print};

template <class T>
constexpr const value_format* format_unless_unsafe() {
  if constexpr (allowed_unsafe_message_type<T>::value)
    return nullptr;
  else
    return &format_of<T>;
}

template <class T>
inline constexpr value_type type_of{tag_of<T>,
                                    sizeof(T),
                                    alignof(T),
                                    &value_functions<T>::copy,
                                    &value_functions<T>::move,
                                    &value_functions<T>::destroy,
                                    format_unless_unsafe<T>()};

// The most frequent answers are compiled in local_message.cpp.
extern template struct value_functions<bool>;
extern template struct value_functions<int32_t>;
extern template struct value_functions<uint32_t>;
extern template struct value_functions<int64_t>;
extern template struct value_functions<uint64_t>;
extern template struct value_functions<double>;
extern template struct value_functions<std::string>;

/// Refers to a value that is about to be put into a message.
struct value_source {
  const value_type* type;
  const void* value;
  bool may_move;
};

template <class T>
value_source source_of(T&& x) {
  return {&type_of<std::decay_t<T>>, std::addressof(x),
          std::is_same_v<T, std::decay_t<T>>};
}

mailbox_element_ptr parcel_of_value(strong_actor_ptr from, message_id id,
                                    value_source x);

caf::message message_of_values(std::initializer_list<value_source> xs);

/// A message to an actor in this process.
template <class T>
mailbox_element_ptr
local_parcel(strong_actor_ptr from, message_id id, T&& msg) {
  return parcel_of_value(std::move(from), id,
                         detail::source_of(std::forward<T>(msg)));
}

/// The type as which CAF sends a `T`, such as a string for a literal.
template <class T>
using stored_type =
  typename unbox_message_element<caf::detail::strip_and_convert_t<T>>::type;

/// The same as `make_message`.
template <class... Ts>
caf::message message_with(Ts&&... xs) {
  return message_of_values(
    {detail::source_of(stored_type<Ts>(std::forward<Ts>(xs)))...});
}

#endif

} // namespace caf::raft::detail
