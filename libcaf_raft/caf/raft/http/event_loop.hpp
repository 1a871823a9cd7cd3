#pragma once

#include "caf/raft/support/tcp_socket.hpp"
#include "caf/raft/time.hpp"

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <set>
#include <utility>
#include <vector>

namespace caf::raft::admin {

/// Waits for sockets, times and tasks of other threads, with epoll. A thread of
/// its own can run it, or another event loop that watches `descriptor()`.
/// docs/internals/architecture.md explains why this is not Boost.Asio.
///
/// All functions but `post` are for the loop's own thread.
class event_loop {
public:
  /// Learns what happens to a socket.
  class watcher {
  public:
    /// @param events As epoll reports them: EPOLLIN, EPOLLOUT, EPOLLHUP,
    ///               EPOLLERR. They are reported again until they are dealt
    ///               with.
    virtual void on_event(uint32_t events) = 0;

    /// The time of `set_alarm` has come.
    virtual void on_alarm() = 0;

  protected:
    ~watcher() = default;

  private:
    friend class event_loop;

    /// When `on_alarm` is called.
    time_point alarm_ = time_point::max();
  };

  /// @throws std::system_error if the process has too many open files.
  event_loop();

  event_loop(const event_loop&) = delete;
  event_loop& operator=(const event_loop&) = delete;

  /// Can be read when `turn` has something to do.
  int descriptor() const {
    return epoll_.fd();
  }

  /// Handles what has happened.
  /// @param waits Whether to wait if that is nothing.
  /// @returns Whether more may have happened than fits into a turn.
  bool turn(bool waits);

  // -- sockets ----------------------------------------------------------------

  /// Begins to report events. Ends with `unwatch`; until `turn` has
  /// returned, `by` may still be called.
  /// @returns False if the system is out of memory.
  bool watch(int fd, uint32_t events, watcher& by);

  /// Changes which events are reported. EPOLLHUP and EPOLLERR always are.
  void change(int fd, uint32_t events, watcher& by);

  /// Stops reporting the events of a socket. Closing it is not enough: epoll goes on
  /// while a child process has a copy of the descriptor.
  void unwatch(int fd);

  // -- time -------------------------------------------------------------------

  static time_point now();

  /// Calls `on_alarm` once, at this time or earlier: moving an alarm costs more
  /// than one that comes for nothing. So set it again each time.
  void set_alarm(watcher& by, time_point when);

  /// Call this before a watcher is destroyed.
  void forget(watcher& by);

  // -- tasks ------------------------------------------------------------------

  /// Calls a function on the loop's thread, after those that were posted before.
  void post(std::function<void()> task);

  /// Waits for tasks until this time, but not for sockets and alarms.
  /// @returns Whether there were any, and have run.
  bool run_tasks_until(time_point end);

private:
  bool may_sleep();
  void run_tasks(bool sleeps_next);
  void ring();
  void arm(time_point when);

  tcp_socket epoll_;
  /// Written to by `post`.
  tcp_socket wake_;
  tcp_socket timer_;
  std::set<std::pair<time_point, watcher*>> alarms_;
  /// When the timer expires.
  time_point armed_ = time_point::max();
  std::mutex mutex_;
  std::condition_variable posted_;
  std::vector<std::function<void()>> tasks_;
  /// Whether the loop sleeps, so that a new task must wake it. Set to true only
  /// under the lock.
  std::atomic<bool> is_asleep_ = true;
};

} // namespace caf::raft::admin
