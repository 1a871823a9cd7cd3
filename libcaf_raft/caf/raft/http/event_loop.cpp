#include "caf/raft/http/event_loop.hpp"

#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/timerfd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <system_error>

namespace caf::raft::admin {

namespace {

/// How many events are handled in a turn. The requests among them wait for the
/// last one.
constexpr int max_events = 64;

/// Takes ownership of a new file descriptor.
tcp_socket new_descriptor(int fd) {
  if (fd < 0)
    throw std::system_error{errno, std::generic_category(),
                            "cannot create an event loop"};
  return tcp_socket{fd};
}

bool control(int epoll, int operation, int fd, uint32_t events, void* data) {
  epoll_event event{};
  event.events = events;
  event.data.ptr = data;
  return epoll_ctl(epoll, operation, fd, &event) == 0;
}

} // namespace

event_loop::event_loop()
  : epoll_(new_descriptor(epoll_create1(EPOLL_CLOEXEC))),
    wake_(new_descriptor(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK))),
    timer_(new_descriptor(
      timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK))) {
  // Edge-triggered, so that nobody has to read them.
  for (auto* x : {&wake_, &timer_})
    if (!control(epoll_.fd(), EPOLL_CTL_ADD, x->fd(), EPOLLIN | EPOLLET, x))
      throw std::system_error{errno, std::generic_category(),
                              "cannot create an event loop"};
}

bool event_loop::turn(bool waits) {
  epoll_event events[max_events];
  auto limit = waits && may_sleep() ? -1 : 0;
  auto count = epoll_wait(epoll_.fd(), events, max_events, limit);
  if (waits)
    is_asleep_ = false;
  auto is_time = false;
  for (int i = 0; i < count; ++i) {
    auto* to = events[i].data.ptr;
    if (to == &timer_)
      is_time = true;
    else if (to != &wake_)
      static_cast<watcher*>(to)->on_event(events[i].events);
  }
  run_tasks(!waits);
  if (is_time)
    ring();
  return count == max_events;
}

// -- sockets ------------------------------------------------------------------

bool event_loop::watch(int fd, uint32_t events, watcher& by) {
  return control(epoll_.fd(), EPOLL_CTL_ADD, fd, events, &by);
}

void event_loop::change(int fd, uint32_t events, watcher& by) {
  control(epoll_.fd(), EPOLL_CTL_MOD, fd, events, &by);
}

void event_loop::unwatch(int fd) {
  control(epoll_.fd(), EPOLL_CTL_DEL, fd, 0, nullptr);
}

// -- time ---------------------------------------------------------------------

time_point event_loop::now() {
  return std::chrono::steady_clock::now();
}

void event_loop::set_alarm(watcher& by, time_point when) {
  if (when >= by.alarm_)
    return;
  forget(by);
  by.alarm_ = when;
  alarms_.emplace(when, &by);
  if (when < armed_)
    arm(when);
}

void event_loop::forget(watcher& by) {
  if (by.alarm_ == time_point::max())
    return;
  alarms_.erase({by.alarm_, &by});
  by.alarm_ = time_point::max();
}

/// Calls those whose time has come.
void event_loop::ring() {
  armed_ = time_point::max();
  auto time = now();
  while (!alarms_.empty() && alarms_.begin()->first <= time) {
    auto& next = *alarms_.begin()->second;
    forget(next);
    next.on_alarm();
  }
  if (!alarms_.empty() && alarms_.begin()->first < armed_)
    arm(alarms_.begin()->first);
}

void event_loop::arm(time_point when) {
  using namespace std::chrono_literals;
  armed_ = when;
  // Zero would stop the timer.
  auto time = std::max<timespan>(when.time_since_epoch(), 1ns);
  itimerspec setting{};
  setting.it_value.tv_sec = time / 1s;
  setting.it_value.tv_nsec = time % 1s / 1ns;
  timerfd_settime(timer_.fd(), TFD_TIMER_ABSTIME, &setting, nullptr);
}

// -- tasks --------------------------------------------------------------------

void event_loop::post(std::function<void()> task) {
  std::unique_lock guard{mutex_};
  tasks_.push_back(std::move(task));
  auto must_wake = is_asleep_.exchange(false);
  guard.unlock();
  if (must_wake)
    eventfd_write(wake_.fd(), 1);
  else
    posted_.notify_one();
}

bool event_loop::run_tasks_until(time_point end) {
  if (now() >= end)
    return false;
  std::unique_lock guard{mutex_};
  auto has_tasks = posted_.wait_until(guard, end,
                                      [this] { return !tasks_.empty(); });
  guard.unlock();
  if (has_tasks)
    run_tasks(false);
  return has_tasks;
}

/// The loop sleeps until the next event only if there are no tasks.
bool event_loop::may_sleep() {
  std::lock_guard guard{mutex_};
  is_asleep_ = tasks_.empty();
  return is_asleep_;
}

/// @param sleeps_next Whether this turn is the last until an event is reported.
void event_loop::run_tasks(bool sleeps_next) {
  std::unique_lock guard{mutex_};
  auto all = std::exchange(tasks_, {});
  if (sleeps_next)
    is_asleep_ = true;
  guard.unlock();
  for (auto& task : all)
    task();
}

} // namespace caf::raft::admin
