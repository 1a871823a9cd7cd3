#pragma once

// CAF 1.x sends only messages whose types are in a table of the process. CAF
// 0.17 has no such table.

#include "caf/raft/actor.hpp"

#include <caf/init_global_meta_objects.hpp>
#include <caf/make_message.hpp>

namespace caf::raft {

namespace detail {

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

/// Whether a message of this type compiles.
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
  else
    return false;
#else
  return true;
#endif
}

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
