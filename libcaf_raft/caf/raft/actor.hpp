#pragma once

// Our toolkit for actors: typed handles, one-way messages, timers, and state
// classes that run as actors on any thread.

#include "caf/raft/assert.hpp"
#include "caf/raft/bytes.hpp"
#include "caf/raft/compat/actor_api.hpp"
#include "caf/raft/compat/handlers.hpp"
#include "caf/raft/compat/local_message.hpp"
#include "caf/raft/time.hpp"

#include <caf/actor_cast.hpp>
#include <caf/actor_clock.hpp>
#include <caf/actor_config.hpp>
#include <caf/actor_system.hpp>
#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/error.hpp>
#include <caf/message_priority.hpp>
#include <caf/response_promise.hpp>
#include <caf/response_type.hpp>
#include <caf/scheduled_actor.hpp>
#include <caf/sec.hpp>
#include <caf/type_id.hpp>
#include <caf/typed_response_promise.hpp>

#include <array>
#include <exception>
#include <functional>
#include <memory>
#include <utility>

namespace caf::raft {

/// The handle of an actor that takes these messages, and answers none of them.
template <class... Messages>
using receiver_of = handle<caf::result<void>(Messages)...>;

// -- sending ------------------------------------------------------------------

namespace detail {

template <class T>
mailbox_element_ptr parcel(T&& msg) {
  return local_parcel(nullptr, make_message_id(), std::forward<T>(msg));
}

template <class Handle, class T>
constexpr bool takes
  = response_type<typename Handle::signatures, std::decay_t<T>>::valid;

} // namespace detail

/// Sends a message without a sender. A message that expects an answer contains
/// a handle for it. Does nothing if `to` is invalid.
template <class Handle, class T>
void post(scheduled_actor* self, const Handle& to, T&& msg) {
  static_assert(detail::takes<Handle, T>,
                "the receiver does not accept this message");
  if (to)
    to->enqueue(detail::parcel(std::forward<T>(msg)), self->context());
}

/// As above, for callers that are not actors.
template <class Handle, class T>
void post_from_outside(const Handle& to, T&& msg) {
  static_assert(detail::takes<Handle, T>,
                "the receiver does not accept this message");
  if (to)
    to->enqueue(detail::parcel(std::forward<T>(msg)), nullptr);
}

/// Sends a message, and calls `done` when the receiver has handled it: with
/// true, or with false if it has failed or ended. There is no time limit.
template <class Handle, class T, class F>
void post_and_wait(scheduled_actor* self, const Handle& to, T&& msg, F done) {
  static_assert(detail::takes<Handle, T>,
                "the receiver does not accept this message");
  auto id = self->new_request_id(message_priority::normal);
  self->add_multiplexed_response_handler(
    id.response_id(), behavior{[done] { done(true); },
                               [done](const caf::error&) { done(false); }});
  to->enqueue(detail::local_parcel(actor_cast<strong_actor_ptr>(self), id,
                                   std::forward<T>(msg)),
              self->context());
}

/// Sends a message to an actor that may be in another process, with this one as
/// its sender, so that it can answer.
template <class T>
void post_as_sender(scheduled_actor* self, const strong_actor_ptr& to,
                    T&& msg) {
  if (to)
    to->enqueue(detail::parcel_from(actor_cast<strong_actor_ptr>(self),
                                    make_message_id(), std::forward<T>(msg)),
                self->context());
}

/// Sends a message to the actor itself. It is handled after all messages that
/// are already waiting.
template <class T>
void post_self(scheduled_actor* self, T&& msg) {
  self->enqueue(detail::parcel(std::forward<T>(msg)), self->context());
}

/// Returns whether further messages are waiting for the actor, which is handling one.
inline bool has_more_messages(scheduled_actor* self) {
  return !self->mailbox().empty();
}

/// Sends a message to the actor itself at a time of its clock. It cannot be
/// cancelled: timer messages carry a generation by which the actor recognizes
/// outdated ones.
template <class T>
void wake_at(scheduled_actor* self, time_point when, T&& msg) {
  self->clock().schedule_message(when, actor_cast<strong_actor_ptr>(self),
                                 detail::parcel(std::forward<T>(msg)));
}

/// Returns the time of the actor's clock: real, or virtual in the simulation.
inline time_point now(scheduled_actor* self) {
  return time_point{self->clock().now().time_since_epoch()};
}

// -- hosting ------------------------------------------------------------------

/// Where an actor runs. The node or the simulation chooses; the actor itself
/// does not depend on it.
enum class placement : uint8_t {
  /// On CAF's scheduler.
  scheduled,
  /// On the thread of the middleman, which also does the I/O.
  io_thread,
  /// On a thread of its own.
  detached,
};

namespace detail {

/// A placement, or a thread that several actors share.
struct site {
  site(placement x) : place(x) {
    // nop
  }

  placement place;
  /// If set, an actor of the I/O thread runs in this event loop instead. It must
  /// have no sockets. The loop runs as long as there is a copy of this pointer.
  std::shared_ptr<io::network::multiplexer> loop;
};

/// Passes a message to the state of an actor.
template <class State, class T>
struct handler_of {
  static constexpr bool only_reads = requires(State & state, const T& msg) {
    state.on(msg);
  };

  using argument = std::conditional_t<only_reads, const T, T>;

  auto operator()(argument& msg) const {
    if constexpr (requires { state->take(msg); })
      return state->take(msg);
    else
      return state->on(msg);
  }

  static void call(void* state, void* msg) {
    handler_of{static_cast<State*>(state)}(*static_cast<argument*>(msg));
  }

  State* state;
};

template <class State, class... Ts>
behavior behavior_for_messages(State& state) {
  if constexpr ((std::is_void_v<decltype(
                   handler_of<State, Ts>{}(std::declval<Ts&>()))> && ...)) {
    static constexpr std::array<handler, sizeof...(Ts)> table{
      handler{tag_of<Ts>, handler_of<State, Ts>::only_reads,
              &handler_of<State, Ts>::call}...};
    return behavior_with(&state, table);
  } else {
    return {handler_of<State, Ts>{&state}...};
  }
}

/// Has a handler for each message of an interface.
template <class State, template <class...> class List, class... Signatures>
behavior behavior_of(State& state, List<Signatures...>) {
  if constexpr (requires { state.make_behavior(); })
    return std::move(state.make_behavior().unbox());
  else
    return behavior_for_messages<State,
                                 typename message_of<Signatures>::type...>(
      state);
}

/// Owns the state of an actor.
using any_state = std::unique_ptr<void, void (*)(void*)>;

/// Creates a state in its second argument, and returns its handlers.
using state_factory = std::function<behavior(scheduled_actor*, any_state&)>;

template <class State, class... Ts>
state_factory factory_of(Ts... xs) {
  return [... xs = std::move(xs)](scheduled_actor* self, any_state& owner) {
    auto* state = new State(self, xs...);
    owner = {state, [](void* x) { delete static_cast<State*>(x); }};
    return detail::behavior_of(*state, typename State::handle::signatures{});
  };
}

/// An actor with a state of any class.
template <class Base>
class state_host : public Base {
public:
  state_host(actor_config& cfg, const char* name, state_factory make)
    : Base(cfg),
      name_(name),
      make_(std::move(make)) {
    // An actor that throws has broken an invariant that others rely on.
    this->set_exception_handler([name](std::exception_ptr& ptr) -> caf::error {
      try {
        std::rethrow_exception(ptr);
      } catch (const std::exception& ex) {
        caf::raft::detail::assertion_failed(ex.what(), name, 0);
      }
    });
  }

  auto make_behavior() -> typename Base::behavior_type override {
    return detail::behavior_for<Base>(
      std::exchange(make_, nullptr)(this, state_));
  }

  void on_exit() override {
    state_.reset();
    make_ = nullptr;
  }

  const char* name() const override {
    return name_;
  }

private:
  const char* name_;
  state_factory make_;
  any_state state_{nullptr, nullptr};
};

actor spawn_host(actor_system& sys, const site& where, const char* name,
                 state_factory make, bool is_shared = false);

} // namespace detail

/// Hosts a state class as an actor of the class `Base`, for `actor_system::spawn`.
/// `spawn_at` does the same, and compiles faster.
template <class State, class Base>
class hosted : public detail::state_host<Base> {
public:
  template <class... Ts>
  explicit hosted(actor_config& cfg, Ts... xs)
    : detail::state_host<Base>(cfg, State::name,
                               detail::factory_of<State>(std::move(xs)...)) {
    // nop
  }
};

/// Returns the I/O thread, or the scheduler if there is none: in the simulation.
inline placement io_thread_if_any(const actor_system& sys) {
  return sys.has_middleman() ? placement::io_thread : placement::scheduled;
}

/// Spawns an actor. Its state is created on the actor's own thread and destroyed
/// when the actor quits, which breaks cycles of handles. Arguments are copied:
/// use shared pointers for those that must not be.
/// @tparam State Has `handle`, `name`, a constructor (scheduled_actor*, ...)
///               and `on(message)` for each message of the handle. If it has
///               `take(message)`, all messages enter there instead. If it has
///               `make_behavior()`, that returns the handlers. If it has
///               `is_shared = true`, links to the actor work one way: its end
///               reaches the linked actors, but their end does not reach it.
template <class State, class... Ts>
typename State::handle
spawn_at(actor_system& sys, const detail::site& where, Ts... xs) {
  constexpr bool is_shared = requires {
    requires State::is_shared;
  };
  return actor_cast<typename State::handle>(
    detail::spawn_host(sys, where, State::name,
                       detail::factory_of<State>(std::move(xs)...), is_shared));
}

// -- the bytes of brokers -----------------------------------------------------

/// Returns the bytes of a buffer of a broker, such as `io::new_data_msg::buf`
/// and `wr_buf`.
template <class Buffer>
bytes_view view_of(const Buffer& buf) {
  return {reinterpret_cast<const std::byte*>(buf.data()), buf.size()};
}

template <class Buffer>
void append_to(Buffer& buf, bytes_view xs) {
  auto* data = reinterpret_cast<const typename Buffer::value_type*>(xs.data());
  buf.insert(buf.end(), data, data + xs.size());
}

} // namespace caf::raft

// -- message types ------------------------------------------------------------

/// Registers a message type in a block, between `CAF_BEGIN_TYPE_ID_BLOCK` and
/// `CAF_END_TYPE_ID_BLOCK`. For messages between actors of one process, which
/// CAF never serializes.
#define CAF_RAFT_ADD_MESSAGE(block, type)                                      \
  CAF_ADD_TYPE_ID(block, (type))                                               \
  CAF_ALLOW_UNSAFE_MESSAGE_TYPE(type)

/// For applications of the first release, which register the type themselves.
#define CAF_RAFT_LOCAL_MESSAGE(type) CAF_ALLOW_UNSAFE_MESSAGE_TYPE(type)
