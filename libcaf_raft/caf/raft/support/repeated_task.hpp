#pragma once

#include "caf/raft/support/countdown.hpp"
#include "caf/raft/time.hpp"

#include <functional>
#include <thread>
#include <utility>

namespace caf::raft {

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
