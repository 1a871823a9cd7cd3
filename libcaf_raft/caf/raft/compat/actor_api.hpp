#pragma once

// The parts of the API for actors that differ between the two supported lines of
// CAF, 0.17.6 and 1.x. Comes before CAF's own headers.

#include "caf/raft/compat/version.hpp"

#include <caf/actor_system_config.hpp>
#include <caf/behavior.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/io/middleman.hpp>
#include <caf/io/typed_broker.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/message_id.hpp>
#include <caf/result.hpp>
#include <caf/scoped_actor.hpp>
#include <caf/typed_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <string>
#include <type_traits>
#include <utility>

namespace caf::raft {

namespace detail {

/// Has the message of one of the `signatures` of a handle as `type`.
template <class Signature>
struct message_of;

#if CAF_MAJOR_VERSION >= 1

template <class Result, class T>
struct message_of<Result(T)> : std::type_identity<T> {};

#else

template <class T, class Result>
struct message_of<typed_mpi<caf::detail::type_list<T>, Result>>
  : std::type_identity<T> {};

template <class Signature>
struct old_signature;

template <class... Out, class... In>
struct old_signature<caf::result<Out...>(In...)> {
  using type = typename replies_to<In...>::template with<Out...>;
};

#endif

/// A message of one or more elements, also for other processes. The receiver
/// can answer `from`.
template <class... Ts>
mailbox_element_ptr
parcel_from(strong_actor_ptr from, message_id id, Ts&&... xs) {
#if CAF_MAJOR_VERSION >= 1
  return make_mailbox_element(std::move(from), id, std::forward<Ts>(xs)...);
#else
  return make_mailbox_element(std::move(from), id, no_stages,
                              std::forward<Ts>(xs)...);
#endif
}

/// Returns the behavior of an actor with the base class `Base`.
template <class Base>
typename Base::behavior_type behavior_for(behavior handlers) {
  using type = typename Base::behavior_type;
  if constexpr (std::is_same_v<type, behavior>)
    return handlers;
  else
#if CAF_MAJOR_VERSION >= 1
    return {unsafe_behavior_init, std::move(handlers)};
#else
    return {typename type::unsafe_init{}, std::move(handlers)};
#endif
}

/// Returns whether CAF has sent this error for a response promise that was dropped.
bool is_broken_promise(const caf::error& x);

} // namespace detail

/// The handle of a typed actor: `handle<result<Out>(In), ...>`.
template <class... Signatures>
#if CAF_MAJOR_VERSION >= 1
using handle = typed_actor<Signatures...>;
#else
using handle = typed_actor<typename detail::old_signature<Signatures>::type...>;
#endif

/// Sends `tick_atom` to the actor itself after this time.
void tick_after(event_based_actor* self, timespan delay);

/// Returns the name of one of CAF's options: 1.x has renamed them all.
std::string caf_option(const std::string& name);

/// Loads the middleman and sets the scheduler options that docs/reference/settings.md
/// explains.
void configure_system(actor_system_config& cfg);

} // namespace caf::raft
