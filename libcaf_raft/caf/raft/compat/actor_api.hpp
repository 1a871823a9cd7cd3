#pragma once

// The parts of the API for actors that differ between the two supported lines of
// CAF, 0.17.6 and 1.x. Comes before CAF's own headers.

#include <caf/config.hpp>

// Set for applications by the installed packages. Compilers search
// /usr/local/include before /usr/include, so they may find another CAF than the
// linker. (CAF_VERSION itself is wrong in CAF 1.1.)
#if defined(CAF_RAFT_CAF_VERSION)                                              \
  && CAF_RAFT_CAF_VERSION                                                      \
       != CAF_MAJOR_VERSION * 10000 + CAF_MINOR_VERSION * 100                  \
            + CAF_PATCH_VERSION
#  error                                                                       \
    "libcaf_raft was built with another version of CAF than the one whose headers were found: remove that one, or build libcaf_raft with it"
#endif

#if CAF_MAJOR_VERSION >= 1
// Must come before CAF's own headers.
#  include "caf/raft/compat/caf_1.hpp"
#endif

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

#if CAF_MAJOR_VERSION < 1
#  include "caf/raft/compat/io_turn.hpp"
#  include "caf/raft/compat/local_message.hpp"
#endif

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

template <class Handle>
using scheduled_base = typename Handle::base;

template <class Handle>
using io_thread_base = typename Handle::broker_base;

/// A message to an actor in this process.
template <class T>
mailbox_element_ptr
local_parcel(strong_actor_ptr from, message_id id, T&& msg) {
  return make_mailbox_element(std::move(from), id, std::forward<T>(msg));
}

#else

template <class T, class Result>
struct message_of<typed_mpi<caf::detail::type_list<T>, Result>>
  : std::type_identity<T> {};

// The same for all interfaces: the handles and behaviors check the types of
// messages, and a base class for each interface takes long to compile.

template <class Handle>
using scheduled_base = event_based_actor;

template <class Handle>
using io_thread_base = io_actor;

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

/// Sends a request of a thread that is no actor. There is no time limit.
template <class Handle, class... Ts>
auto request_from(scoped_actor& self, const Handle& to, const Ts&... xs) {
#if CAF_MAJOR_VERSION >= 1
  return self->mail(xs...).request(to, infinite);
#else
  return self->request(to, infinite, xs...);
#endif
}

/// Returns a behavior with these handlers, which each consist of `state`.
template <class... Handlers, class State>
behavior behavior_with(State* state) {
#if CAF_MAJOR_VERSION >= 1
  return {Handlers{state}...};
#else
  return behavior::impl_ptr{new shared_handlers<State, Handlers...>(state),
                            false};
#endif
}

/// Returns the behavior of an actor with the base class `Base`. For an interface
/// with one message, its type differs from that of the handle.
template <class Base>
typename Base::behavior_type behavior_for(behavior handlers) {
#if CAF_MAJOR_VERSION >= 1
  return {unsafe_behavior_init, std::move(handlers)};
#else
  return handlers;
#endif
}

} // namespace detail

/// The handle of a typed actor: `handle<result<Out>(In), ...>`.
template <class... Signatures>
#if CAF_MAJOR_VERSION >= 1
using handle = typed_actor<Signatures...>;
#else
using handle = typed_actor<typename detail::old_signature<Signatures>::type...>;
#endif

/// Sends `tick_atom` to the actor itself after this time.
inline void tick_after(event_based_actor* self, timespan delay) {
#if CAF_MAJOR_VERSION >= 1
  self->mail(tick_atom_v).delay(delay).send(self);
#else
  self->delayed_send(self, delay, tick_atom_v);
#endif
}

/// Returns the name of one of CAF's options: 1.x has renamed them all.
inline std::string caf_option(const std::string& name) {
#if CAF_MAJOR_VERSION >= 1
  return "caf." + name;
#else
  return name;
#endif
}

/// Loads the middleman and sets the scheduler options that docs/settings.md
/// explains.
inline void configure_system(actor_system_config& cfg) {
  cfg.load<io::middleman>();
#if CAF_MAJOR_VERSION >= 1
  cfg.set("caf.scheduler.policy", "sharing");
#else
  cfg.set("scheduler.policy", atom("sharing"));
#endif
  cfg.set(caf_option("scheduler.max-threads"), size_t{1});
  cfg.set(caf_option("scheduler.max-throughput"), size_t{64});
  cfg.set(caf_option("middleman.workers"), size_t{0});
  cfg.set(caf_option("middleman.max-consecutive-reads"), size_t{1});
}

} // namespace caf::raft
