#pragma once

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <mutex>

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

} // namespace caf::raft
