#pragma once

// Coroutines in actors (docs/library/coroutines.md).

#include "caf/raft/handle/coroutines.hpp"

namespace caf::raft::in_actor {

/// The result of a coroutine that runs in an actor:
///
///     in_actor::task<> pay(event_based_actor* self, group_of<bank> group) {
///       auto balance = co_await in_actor::request(group, withdraw{5});
///     }
///
/// One of its parameters is the actor; for a member function, a public member `self`
/// will do. It begins at once, and goes on whether or not the task is kept. The actor
/// handles other messages while it waits. If the actor ends, the coroutine is destroyed
/// where it waits.
///
/// Another coroutine of the same actor can await a task, once. An exception that none
/// receives ends the actor.
template <class T = void>
class task {
public:
  struct promise_type : detail::task_promise<T> {
    template <class... Ts>
    explicit promise_type(Ts&... xs)
      : detail::task_promise<T>(detail::actor_among(xs...),
                                std::make_shared<detail::task_result<T>>()) {
      // nop
    }

    task get_return_object() const {
      return task{this->progress_};
    }
  };

  bool await_ready() const noexcept {
    return progress_->is_done;
  }

  void await_suspend(std::coroutine_handle<> waiter) const {
    if (progress_->is_cancelled)
      waiter.destroy();
    else
      progress_->waiter.reset(waiter);
  }

  T await_resume() const {
    if (progress_->thrown)
      std::rethrow_exception(std::exchange(progress_->thrown, nullptr));
    if constexpr (!std::is_void_v<T>)
      return std::move(*static_cast<detail::task_result<T>&>(*progress_).value);
  }

private:
  explicit task(std::shared_ptr<detail::task_progress> progress)
    : progress_(std::move(progress)) {
    // nop
  }

  std::shared_ptr<detail::task_progress> progress_;
};

/// The counterpart of `ask` for `co_await`, with the same arguments and results. It sets
/// no time limit, since groups and catalogs always answer.
template <class Handle, class... Ts>
requires detail::answers<Handle, std::remove_cvref_t<Ts>...>
auto request(const Handle& to, Ts&&... xs) {
  static_assert((detail::survives_co_await<Ts> && ...),
                "g++ 12 miscompiles a temporary struct with a string or a "
                "container after co_await: put the request into a variable");
  return detail::response_to<Handle, std::remove_cvref_t<Ts>...>{
    {actor_cast<actor>(to), detail::message_with(std::as_const(xs)...)}};
}

/// Waits for some time, by the clock of the actor.
inline task<> sleep_for([[maybe_unused]] scheduled_actor* self,
                        timespan duration) {
  detail::response_of<done> alarm{{.delay = duration}};
  std::ignore = co_await alarm;
}

} // namespace caf::raft::in_actor

namespace caf::raft::detail {

/// Stores how a task has ended, and ends its actor.
template <class T, class Begin>
in_actor::task<>
run_to_end(event_based_actor* self, Begin* begin, task_result<T>* to) {
  try {
    auto work = (*begin)(self);
    if constexpr (std::is_void_v<T>) {
      co_await work;
    } else {
      auto value = co_await work;
      to->value.emplace(std::move(value));
    }
  } catch (...) {
    to->thrown = std::current_exception();
  }
  to->is_done = true;
  self->quit();
}

} // namespace caf::raft::detail

// Hidden from argument-dependent lookup, which would prefer it to an application's own `run`.
namespace caf::raft::in_actor::by_name {

/// Runs the task `fun(self, xs...)` in a new actor, and blocks until it has ended: for
/// `main` and threads of your own. Other tasks that still wait in that actor are destroyed.
/// @returns The value of the task.
/// @throws What the task throws. `std::runtime_error` if the actor ends before the task,
///         and, without calling `fun`, in any state machine and wherever `ask` is refused.
template <class F, class... Ts>
auto run(actor_system& sys, F fun, Ts&&... xs) {
  auto begin = [&](event_based_actor* self) {
    return fun(self, std::forward<Ts>(xs)...);
  };
  using value_type = decltype(begin(nullptr).await_resume());
  detail::task_result<value_type> result;
  detail::await_actor(sys, [&](event_based_actor* self) {
    detail::run_to_end(self, &begin, &result);
  });
  if (result.thrown)
    std::rethrow_exception(result.thrown);
  if (!result.is_done)
    throw_failure({errc::outcome_unknown,
                   "the actor of in_actor::run has ended before its task"});
  if constexpr (!std::is_void_v<value_type>)
    return std::move(result.value).value();
}

} // namespace caf::raft::in_actor::by_name

namespace caf::raft::in_actor {
using namespace by_name;
} // namespace caf::raft::in_actor
