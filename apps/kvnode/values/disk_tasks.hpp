#pragma once

// Work that waits for the disk, and the threads that do it.

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>

namespace kvnode {

/// No task waits for one of another lane. Those of the first two run one at a time, in order.
enum class disk_lane : uint8_t { write, clean, read };

/// Runs a task later. Without such a function, tasks run at once on the caller's thread.
using task_runner = std::function<void(disk_lane, std::function<void()>)>;

/// Starts one thread for each lane at once, since there may be none to spare later, and
/// further ones when they are needed.
class disk_threads {
public:
  disk_threads();

  /// Waits for the tasks that have begun. No others ever run.
  ~disk_threads();

  disk_threads(const disk_threads&) = delete;
  disk_threads& operator=(const disk_threads&) = delete;

  /// The result may outlive this object.
  task_runner runner() const;

private:
  struct lanes;

  std::shared_ptr<lanes> lanes_;
};

/// Long work in short steps, so that other tasks of its lane come between.
class stepwise_task : public std::enable_shared_from_this<stepwise_task> {
public:
  /// @param step Returns whether there is more to do.
  stepwise_task(task_runner runner, disk_lane lane, std::function<bool()> step);

  /// Makes sure that a step begins after this call. For any thread.
  void wake();

  bool is_resting() const {
    return state_ == state::rests;
  }

private:
  enum class state : uint8_t { rests, runs, runs_again };

  bool take_step();
  void run_later();

  task_runner runner_;
  disk_lane lane_;
  std::function<bool()> step_;
  std::atomic<state> state_ = state::rests;
};

} // namespace kvnode
