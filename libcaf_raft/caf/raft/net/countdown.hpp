#pragma once

#include "caf/raft/time.hpp"

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <functional>
#include <mutex>
#include <thread>
#include <utility>

namespace caf::raft {

/// Something that has happened when several threads have reported it.
class countdown {
public:
  /// @param reports How many there will be.
  explicit countdown(size_t reports = 0) : left_(reports) {
    // nop
  }

  void expect_another() {
    std::lock_guard guard{mutex_};
    ++left_;
  }

  /// Does nothing if no report is expected.
  void report() {
    std::lock_guard guard{mutex_};
    if (left_ > 0 && --left_ == 0)
      done_.notify_all();
  }

  /// @returns Whether all reports came in time.
  bool wait_until(std::chrono::steady_clock::time_point deadline) const {
    std::unique_lock guard{mutex_};
    return done_.wait_until(guard, deadline, [this] { return left_ == 0; });
  }

  bool wait_for(std::chrono::nanoseconds limit) const {
    return wait_until(std::chrono::steady_clock::now() + limit);
  }

private:
  mutable std::mutex mutex_;
  mutable std::condition_variable done_;
  size_t left_;
};

/// Calls a function again and again, on a thread of its own, until this object
/// is destroyed: for work that may block, such as reading files.
class repeated_task {
public:
  /// @param pause The time between two calls, and before the first one.
  repeated_task(timespan pause, std::function<void()> task)
    : thread_([this, pause, task = std::move(task)] {
        while (!ended_.wait_for(pause))
          task();
      }) {
    // nop
  }

  /// Waits for the end of a call that is in progress.
  ~repeated_task() {
    ended_.report();
    thread_.join();
  }

private:
  countdown ended_{1};
  std::thread thread_;
};

} // namespace caf::raft
