#pragma once

// The machinery of task.hpp.
//
// A coroutine that is suspended has one owner: the actor's handler for the response that
// it awaits, or the task that it awaits. CAF destroys the handlers of an actor that ends,
// and thereby all its coroutines, the innermost first.

#include "caf/raft/group.hpp"

#include <caf/event_based_actor.hpp>

#include <coroutine>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

namespace caf::raft::detail {

/// Owns a suspended coroutine.
class suspended {
public:
  suspended() = default;
  suspended(const suspended&) = delete;
  suspended& operator=(const suspended&) = delete;

  ~suspended() {
    reset();
  }

  void reset(std::coroutine_handle<> next = {}) {
    if (auto old = std::exchange(frame_, next))
      old.destroy();
  }

  void resume() {
    if (auto frame = std::exchange(frame_, {}))
      frame.resume();
  }

private:
  std::coroutine_handle<> frame_;
};

/// Shared by a coroutine and its `task`.
struct task_progress {
  /// Ends the actor if the task has an uncaught exception.
  ~task_progress();

  weak_actor_ptr owner;
  /// The coroutine that awaits the task.
  suspended waiter;
  std::exception_ptr thrown;
  bool is_done = false;
  /// It was destroyed before its end.
  bool is_cancelled = false;
};

template <class T>
struct task_result : task_progress {
  std::optional<std::conditional_t<std::is_void_v<T>, done, T>> value;
};

template <class T>
concept points_to_actor = std::is_convertible_v<T&, scheduled_actor*>;

template <class T>
concept has_self = points_to_actor<decltype(std::declval<T&>().self)>;

template <class... Ts>
scheduled_actor* actor_among(Ts&... xs) {
  static_assert(((points_to_actor<Ts> || has_self<Ts>) || ...),
                "a task needs its actor: give it the parameter `self`, or make "
                "it a member function of a class with a public member `self`");
  scheduled_actor* result = nullptr;
  [[maybe_unused]] auto look_at = [&]<class T>(T& x) {
    if constexpr (points_to_actor<T>)
      result = x;
    else if constexpr (has_self<T>)
      result = x.self;
    return result != nullptr;
  };
  std::ignore = (look_at(xs) || ...);
  return result;
}

/// The part of a task's promise that does not depend on its result.
class task_promise_base {
public:
  /// Does not suspend. It only stops the process, with advice, if g++ 12 has laid out the
  /// coroutine wrongly.
  struct beginning : std::suspend_always {
    template <class Promise>
    bool await_suspend(std::coroutine_handle<Promise> frame) const noexcept {
      own->check_place(&frame.promise());
      return false;
    }

    const task_promise_base* own;
  };

  struct end : std::suspend_always {
    template <class Promise>
    void await_suspend(std::coroutine_handle<Promise> frame) noexcept {
      frame.promise().finish(frame);
    }
  };

  task_promise_base(scheduled_actor* owner,
                    std::shared_ptr<task_progress> progress);

  ~task_promise_base();

  beginning initial_suspend() const noexcept {
    return {{}, this};
  }

  end final_suspend() const noexcept {
    return {};
  }

  void unhandled_exception() const {
    progress_->thrown = std::current_exception();
  }

  /// Destroys the coroutine, and resumes the one that awaits it.
  void finish(std::coroutine_handle<> frame) noexcept;

  scheduled_actor* self;

protected:
  std::shared_ptr<task_progress> progress_;

private:
  void check_place(const task_promise_base* expected) const noexcept;
};

template <class T>
struct task_promise : task_promise_base {
  using task_promise_base::task_promise_base;

  void return_value(T x) {
    static_cast<task_result<T>&>(*progress_).value.emplace(std::move(x));
  }
};

template <>
struct task_promise<void> : task_promise_base {
  using task_promise_base::task_promise_base;

  void return_void() const {
    // nop
  }
};

/// Causes a response when a coroutine suspends.
struct response_source {
  /// Registers the handlers, or destroys them if the actor is ending. This object may
  /// be destroyed with them.
  void await(scheduled_actor* self, behavior handlers);

  /// Gets `request`, unless one of the later members is set.
  actor receiver{};
  caf::message request{};
  /// The clock responds after this time.
  std::optional<timespan> delay{};
  /// The id of a request that was made before.
  std::optional<message_id> id{};
};

/// Awaits a response whose values make an `Answer`.
template <class Answer, class... Values>
class [[nodiscard]] response_of {
public:
  explicit response_of(response_source source) : source_(std::move(source)) {
    // nop
  }

  bool await_ready() const noexcept {
    return false;
  }

  template <class Promise>
  void await_suspend(std::coroutine_handle<Promise> frame) {
    source_.await(frame.promise().self, handlers_for(frame));
  }

  result_of<Answer> await_resume() {
    return std::move(result_);
  }

private:
  behavior handlers_for(std::coroutine_handle<> frame) {
    auto owner = std::make_shared<suspended>();
    owner->reset(frame);
    return {[this, owner](Values&... xs) {
              if constexpr (sizeof...(Values) == 1)
                result_ = Answer(std::move(xs)...);
              else
                result_ = Answer{std::move(xs)...};
              owner->resume();
            },
            [this, owner](const caf::error& why) {
              result_ = failure_of(why);
              owner->resume();
            }};
  }

  response_source source_;
  result_of<Answer> result_ = failure{};
};

response_of<done> response_in(delegated<void>);

template <class T>
response_of<T, T> response_in(delegated<T>);

template <class T>
response_of<read_as::stamped_answer<T>, T, read_as::stamp>
  response_in(delegated<T, read_as::stamp>);

template <class Handle, class... Ts>
using response_to = decltype(detail::response_in(
  typename response_type<typename Handle::signatures,
                         sent_as<Ts>...>::delegated_type{}));

/// Calls `begin` in a new actor, and waits until that actor has ended.
/// @throws std::runtime_error where `ask` is refused.
void await_actor(actor_system& sys,
                 const std::function<void(event_based_actor*)>& begin);

/// g++ 12 destroys the members of a struct twice if it is a temporary in a statement
/// with `co_await`.
template <class Argument>
constexpr bool survives_co_await =
#if defined(__GNUC__) && !defined(__clang__) && __GNUC__ < 13
  !std::is_aggregate_v<Argument> || std::is_trivially_destructible_v<Argument>;
#else
  true;
#endif

} // namespace caf::raft::detail
