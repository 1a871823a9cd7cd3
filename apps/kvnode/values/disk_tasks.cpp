#include "kvnode/values/disk_tasks.hpp"

#include <pthread.h>

#include <array>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

namespace kvnode {

// -- disk_threads -------------------------------------------------------------

struct disk_threads::lanes {
  struct lane {
    const char* name;
    size_t most_threads;
    std::deque<std::function<void()>> tasks{};
    std::vector<std::thread> threads{};
    size_t idle = 0;
    std::condition_variable has_work{};
  };

  void post(lane& to, std::function<void()> task) {
    std::unique_lock guard{mutex};
    if (is_stopped)
      return;
    to.tasks.push_back(std::move(task));
    if (to.idle < to.tasks.size() && to.threads.size() < to.most_threads)
      add_thread(to);
    guard.unlock();
    to.has_work.notify_one();
  }

  void add_thread(lane& to) {
    try {
      to.threads.emplace_back([this, &to] { work(to); });
    } catch (const std::system_error&) {
      // Further threads only make it faster.
      if (to.threads.empty())
        throw;
    }
  }

  void work(lane& own) {
    pthread_setname_np(pthread_self(), own.name);
    std::unique_lock guard{mutex};
    for (;;) {
      ++own.idle;
      own.has_work.wait(guard,
                        [&] { return is_stopped || !own.tasks.empty(); });
      --own.idle;
      if (is_stopped)
        return;
      auto task = std::move(own.tasks.front());
      own.tasks.pop_front();
      guard.unlock();
      std::exchange(task, nullptr)();
      guard.lock();
    }
  }

  void stop() {
    {
      std::lock_guard guard{mutex};
      is_stopped = true;
    }
    for (auto& x : all) {
      x.has_work.notify_all();
      for (auto& thread : x.threads)
        thread.join();
      x.tasks.clear();
    }
  }

  std::mutex mutex;
  bool is_stopped = false;
  /// A reader asks the disk for all values of its task at once, so a few keep it busy.
  std::array<lane, 3> all{lane{"kvnode.write", 1}, lane{"kvnode.clean", 1},
                          lane{"kvnode.read", 4}};
};

disk_threads::disk_threads() : lanes_(std::make_shared<lanes>()) {
  try {
    for (auto& x : lanes_->all)
      lanes_->add_thread(x);
  } catch (const std::system_error&) {
    lanes_->stop();
    throw;
  }
}

disk_threads::~disk_threads() {
  lanes_->stop();
}

task_runner disk_threads::runner() const {
  return [to = lanes_](disk_lane lane, std::function<void()> task) {
    to->post(to->all[static_cast<size_t>(lane)], std::move(task));
  };
}

// -- stepwise_task ------------------------------------------------------------

stepwise_task::stepwise_task(task_runner runner, disk_lane lane,
                             std::function<bool()> step)
  : runner_(std::move(runner)),
    lane_(lane),
    step_(std::move(step)) {
  // nop
}

void stepwise_task::wake() {
  if (state_.exchange(state::runs_again) != state::rests)
    return;
  if (runner_)
    return run_later();
  while (take_step()) {
    // nop
  }
}

/// @returns Whether another one has to follow.
bool stepwise_task::take_step() {
  state_ = state::runs;
  auto undisturbed = state::runs;
  try {
    return step_()
           || !state_.compare_exchange_strong(undisturbed, state::rests);
  } catch (...) {
    // Without a runner, the caller gets the exception and may go on.
    state_ = state::rests;
    throw;
  }
}

void stepwise_task::run_later() {
  runner_(lane_, [self = shared_from_this()] {
    if (self->take_step())
      self->run_later();
  });
}

} // namespace kvnode
