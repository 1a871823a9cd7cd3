#pragma once

// Our toolkit for actors: typed handles, one-way messages, timers, and state
// classes that run as actors on any thread.

#include "caf/raft/assert.hpp"
#include "caf/raft/bytes.hpp"
#include "caf/raft/compat/actor_api.hpp"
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
struct handler {
  using message = T;

  // CAF copies a shared message for a handler that may change it.
  static constexpr bool only_reads = requires(State & state, const T& msg) {
    state.on(msg);
  };

  auto operator()(std::conditional_t<only_reads, const T, T>& msg) const {
    if constexpr (requires { state->take(msg); })
      return state->take(msg);
    else
      return state->on(msg);
  }

  State* state;
};

/// Has a handler for each message of the interface of `State`.
template <class State, template <class...> class List, class... Signatures>
behavior behavior_of(State& state, List<Signatures...>) {
  if constexpr (requires { state.make_behavior(); })
    return std::move(state.make_behavior().unbox());
  else
    return behavior_with<
      handler<State, typename message_of<Signatures>::type>...>(&state);
}

} // namespace detail

/// Hosts a state class as an actor. The state is created on the actor's own
/// thread and destroyed when the actor quits, which breaks cycles of handles.
/// @tparam State Has `handle`, `name`, a constructor (scheduled_actor*, ...)
///               and `on(message)` for each message of the handle. If it has
///               `take(message)`, all messages enter there instead. If it has
///               `make_behavior()`, that returns the handlers.
template <class State, class Base>
class hosted : public Base {
public:
  template <class... Ts>
  explicit hosted(actor_config& cfg, Ts... xs)
    : Base(cfg),
      make_([xs...](scheduled_actor* self) {
        return std::make_unique<State>(self, xs...);
      }) {
    // An actor that throws has broken an invariant that others rely on.
    this->set_exception_handler([](std::exception_ptr& ptr) -> caf::error {
      try {
        std::rethrow_exception(ptr);
      } catch (const std::exception& ex) {
        caf::raft::detail::assertion_failed(ex.what(), State::name, 0);
      }
    });
  }

  auto make_behavior() -> typename Base::behavior_type override {
    state_ = make_(this);
    make_ = nullptr;
    return detail::behavior_for<Base>(
      detail::behavior_of(*state_, typename State::handle::signatures{}));
  }

  void on_exit() override {
    state_.reset();
    make_ = nullptr;
  }

  const char* name() const override {
    return State::name;
  }

private:
  std::function<std::unique_ptr<State>(scheduled_actor*)> make_;
  std::unique_ptr<State> state_;
};

/// Returns the I/O thread, or the scheduler if there is none: in the simulation.
inline placement io_thread_if_any(const actor_system& sys) {
  return sys.has_middleman() ? placement::io_thread : placement::scheduled;
}

/// Spawns an actor. Arguments are copied: use shared pointers for those that
/// must not be.
template <class State, class... Ts>
typename State::handle
spawn_at(actor_system& sys, const detail::site& where, Ts... xs) {
  using handle_type = typename State::handle;
  using scheduled = hosted<State, detail::scheduled_base<handle_type>>;
  switch (where.place) {
    case placement::io_thread: {
      actor_config cfg{where.loop ? where.loop.get()
                                  : &sys.middleman().backend()};
      using impl = hosted<State, detail::io_thread_base<handle_type>>;
      auto result = sys.spawn_class<impl, no_spawn_options>(cfg,
                                                            std::move(xs)...);
      // The loop runs until the actor has ended.
      if (where.loop)
        result->attach_functor([loop = where.loop] {});
      return actor_cast<handle_type>(result);
    }
    case placement::detached:
      return actor_cast<handle_type>(
        sys.spawn<scheduled, caf::detached>(std::move(xs)...));
    case placement::scheduled:
      break;
  }
  return actor_cast<handle_type>(sys.spawn<scheduled>(std::move(xs)...));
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
