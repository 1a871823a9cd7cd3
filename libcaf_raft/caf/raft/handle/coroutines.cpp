#include "caf/raft/handle/coroutines.hpp"

#include "caf/raft/compat/waiting_actor.hpp"
#include "caf/raft/support/headroom.hpp"

#include "caf/raft/assert.hpp"
#include "caf/raft/data/deadline.hpp"
#include "caf/raft/detail/thrown_by.hpp"

#include <cstdlib>

namespace caf::raft::detail {

task_progress::~task_progress() {
  auto alive = thrown ? owner.lock() : nullptr;
  if (!alive)
    return;
  auto text = "a task has thrown: "
              + thrown_by([this] { std::rethrow_exception(thrown); }).value();
  write_last_words("caf_raft: an actor ends, since " + text);
  static_cast<scheduled_actor*>(alive->get())
    ->quit(make_error(sec::runtime_error, text));
}

task_promise_base::task_promise_base(scheduled_actor* owner,
                                     std::shared_ptr<task_progress> progress)
  : self(owner),
    progress_(std::move(progress)) {
  progress_->owner = actor_cast<weak_actor_ptr>(self);
}

task_promise_base::~task_promise_base() {
  if (progress_->is_done)
    return;
  progress_->is_cancelled = true;
  progress_->waiter.reset();
}

void task_promise_base::finish(std::coroutine_handle<> frame) noexcept {
  auto progress = progress_;
  progress->is_done = true;
  frame.destroy();
  progress->waiter.resume();
}

void task_promise_base::check_place(
  const task_promise_base* expected) const noexcept {
  if (expected == this)
    return;
  write_last_words("caf_raft: g++ 12 has miscompiled a task that has co_await "
                   "in a condition. Put that result into a variable first.");
  std::abort();
}

void response_source::await(scheduled_actor* self, behavior handlers) {
  if (self->getf(abstract_actor::is_shutting_down_flag))
    return;
  auto asked = id ? *id : self->new_request_id(message_priority::normal);
  auto response = asked.response_id();
  self->add_multiplexed_response_handler(response, std::move(handlers));
  if (delay)
    self->clock().schedule_message(now(self) + std::min(*delay, longest_wait),
                                   actor_cast<strong_actor_ptr>(self),
                                   parcel_from(nullptr, response,
                                               caf::message{}));
  else if (receiver)
    receiver->enqueue(parcel_from(self->ctrl(), asked, std::move(request)),
                      self->context());
  else if (!id)
    self->enqueue(parcel_from(nullptr, response,
                              make_group_error(errc::invalid_argument,
                                               "the handle is invalid")),
                  self->context());
}

void await_actor(actor_system& sys,
                 const std::function<void(event_based_actor*)>& begin) {
  if (auto ok = may_wait(sys, "in_actor::run", all_groups); !ok)
    throw_failure(ok.error());
  if (auto ok = check_headroom(/* descriptors */ 0, /* threads */ 2); !ok)
    throw_failure(ok.error());
  waiting_actor waiter{sys};
  // Detached, since the caller may occupy the only thread of the scheduler.
  waiter.self->wait_for(
    sys.spawn<detached>([&begin](event_based_actor* self) { begin(self); }));
}

} // namespace caf::raft::detail
