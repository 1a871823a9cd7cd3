// Actors on the I/O thread must never block on CAF's clock.

#include <caf/raft/actor.hpp>
#include <caf/raft/node.hpp>

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>

#include <doctest/doctest.h>

#include <chrono>
#include <future>
#include <list>
#include <thread>
#include <vector>

using namespace caf::raft;
using namespace std::chrono_literals;

namespace {

/// More than fit into the pipe that wakes the I/O thread.
constexpr size_t num_sleepers = 10'000;

/// More than fit into the queue of CAF's clock.
constexpr size_t num_timers = 1000;

struct shared_state {
  time_point due;
  size_t awake = 0;
  std::promise<void> all_awake;
};

using timed_actor = handle<caf::result<void>(uint64_t)>;

/// Wakes up at the same time as all other sleepers.
class sleeper {
public:
  using handle = timed_actor;
  static constexpr const char* name = "sleeper";

  sleeper(caf::scheduled_actor* self, std::shared_ptr<shared_state> shared)
    : self_(self),
      shared_(std::move(shared)) {
    wake_at(self_, shared_->due, uint64_t{1});
  }

  handle::behavior_type make_behavior() {
    return {
      [this](uint64_t) {
        if (++shared_->awake == num_sleepers)
          shared_->all_awake.set_value();
        self_->quit();
      },
    };
  }

private:
  caf::scheduled_actor* self_;
  std::shared_ptr<shared_state> shared_;
};

/// Blocks the thread until the sleepers' time has come, and then sets timers.
class busy_actor {
public:
  using handle = timed_actor;
  static constexpr const char* name = "busy";

  busy_actor(caf::scheduled_actor* self, std::shared_ptr<shared_state> shared)
    : self_(self),
      shared_(std::move(shared)) {
    // nop
  }

  handle::behavior_type make_behavior() {
    return {
      [this](uint64_t left) {
        if (left == 0)
          return self_->quit();
        if (left < num_timers)
          return;
        while (now(self_) < shared_->due + 100ms)
          std::this_thread::yield();
        for (auto i = left; i-- > 0;)
          wake_at(self_, now(self_), uint64_t{i});
      },
    };
  }

private:
  caf::scheduled_actor* self_;
  std::shared_ptr<shared_state> shared_;
};

using order = std::vector<uint64_t>;

/// Records the order in which its timers fire. It gives an empty one if the first was due before
/// the last was set.
class recorder {
public:
  using handle = timed_actor;
  static constexpr const char* name = "recorder";

  recorder(caf::scheduled_actor* self, std::promise<order>* result)
    : self_(self),
      result_(result) {
    auto start = now(self_);
    for (int i : {4, 1, 3, 2})
      wake_at(self_, start + i * 1ms, static_cast<uint64_t>(i));
    wake_at(self_, time_point{}, uint64_t{0});
    wake_at(self_, start + 1ms, uint64_t{10});
    is_in_time_ = now(self_) < start + 1ms;
  }

  handle::behavior_type make_behavior() {
    return {
      [this](uint64_t x) {
        seen_.push_back(x);
        if (seen_.size() < 6)
          return;
        result_->set_value(is_in_time_ ? seen_ : order{});
        self_->quit();
      },
    };
  }

private:
  caf::scheduled_actor* self_;
  std::promise<order>* result_;
  order seen_;
  bool is_in_time_ = false;
};

} // namespace

TEST_CASE("thousands of timers do not block the I/O thread") {
  caf::actor_system_config cfg;
  configure(cfg);
  caf::actor_system sys{cfg};
  auto shared = std::make_shared<shared_state>();
  shared->due = time_point{std::chrono::steady_clock::now() + 500ms};
  auto done = shared->all_awake.get_future();
  for (size_t i = 0; i < num_sleepers; ++i)
    spawn_at<sleeper>(sys, placement::io_thread, shared);
  auto busy = spawn_at<busy_actor>(sys, placement::io_thread, shared);
  post_from_outside(busy, uint64_t{num_timers});
  auto in_time = done.wait_for(60s) == std::future_status::ready;
  // The destructor of a system whose I/O thread is blocked would never return.
  if (!in_time)
    std::terminate();
  CHECK(in_time);
}

TEST_CASE("timers fire in the order of their times") {
  std::list<std::promise<order>> results;
  caf::actor_system_config cfg;
  configure(cfg);
  caf::actor_system sys{cfg};
  order seen;
  while (seen.empty()) {
    spawn_at<recorder>(sys, placement::io_thread, &results.emplace_back());
    seen = results.back().get_future().get();
  }
  CHECK(seen == order{0, 1, 10, 2, 3, 4});
}
