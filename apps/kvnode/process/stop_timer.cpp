#include "kvnode/process/stop_timer.hpp"

#include "kvnode/process/log_output.hpp"
#include "kvnode/process/signals.hpp"

#include <pthread.h>

#include <condition_variable>
#include <cstdlib>
#include <mutex>
#include <thread>

namespace kvnode {

struct stop_timer::state {
  using clock = std::chrono::steady_clock;

  void await_deadline(const sigset_t& signals, bool on_terminal) {
    constexpr auto pause = std::chrono::milliseconds(100);
    std::unique_lock guard{mutex};
    for (auto now = clock::now(); now < deadline; now = clock::now()) {
      if (looks_for_signals && is_end_pending(signals, on_terminal)) {
        looks_for_signals = false;
        deadline = now + stop_limit;
      }
      changed.wait_until(guard, looks_for_signals ? now + pause : deadline);
    }
  }

  std::mutex mutex;
  std::condition_variable changed;
  bool looks_for_signals = true;
  clock::time_point deadline = clock::time_point::max();
};

stop_timer::stop_timer(const sigset_t& signals)
  : state_(std::make_shared<state>()) {
  std::thread{[own = state_, signals, on_terminal = has_terminal()] {
    pthread_setname_np(pthread_self(), "kvnode.stop");
    own->await_deadline(signals, on_terminal);
    complain(
      "shutdown timed out; exiting now. Acknowledged writes are on disk");
    flush_output();
    std::_Exit(EXIT_SUCCESS);
  }}.detach();
}

void stop_timer::end_of_start() {
  std::lock_guard guard{state_->mutex};
  state_->looks_for_signals = false;
}

void stop_timer::exit_after(std::chrono::nanoseconds limit) {
  std::lock_guard guard{state_->mutex};
  state_->deadline = state::clock::now() + limit;
  state_->changed.notify_one();
}

} // namespace kvnode
