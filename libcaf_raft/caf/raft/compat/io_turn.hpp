#pragma once

// Only hosts.cpp includes this file, and only with CAF 0.17.

#include "caf/raft/compat/idle_polling.hpp"

#include <caf/actor_system_config.hpp>
#include <caf/execution_unit.hpp>
#include <caf/intrusive_ptr.hpp>
#include <caf/io/middleman.hpp>
#include <caf/io/network/multiplexer.hpp>
#include <caf/resumable.hpp>
#include <caf/scheduler/abstract_coordinator.hpp>

#include <algorithm>
#include <chrono>
#include <deque>
#include <mutex>
#include <thread>
#include <utility>
#include <vector>

namespace caf::raft::detail {

/// Runs the actors of an event loop that have messages, until none has any left
/// or `max_actors` have had their turn.
///
/// CAF itself polls its sockets after each round of these actors. That is a
/// system call for every message between two of them. And for each actor that
/// another thread wakes, it makes three.
///
/// While `idle_polling` says so, empty turns follow. They keep the loop from sleeping, and
/// other threads need not wake it.
class io_turn final : public execution_unit {
public:
  explicit io_turn(io::network::multiplexer& backend)
    : execution_unit(&backend.system()),
      backend_(backend),
      polling_(get_or(backend.system().config(), "raft.poll-time",
                      idle_polling::usual_limit)) {
    // nop
  }

  /// Any thread may call this function.
  void exec_later(resumable* ready) override {
    std::unique_lock guard{mutex_};
    ready_.emplace_back(ready, false);
    auto waited = std::exchange(waits_, true);
    guard.unlock();
    if (waited)
      return;
    if (to_wake != nullptr)
      to_wake->add(this);
    else
      run_soon();
  }

private:
  /// After this many actors the sockets are polled, even if other actors are
  /// waiting. Enough for all the work that one share of `post_paced` causes.
  static constexpr size_t max_actors = 1024;

  /// An actor that handles as many messages as it may counts as so many actors.
  static constexpr size_t cost_of_full_turn = 8;

  /// With so many ready actors, the I/O thread wakes other loops only at the end of its
  /// turn. A log that sleeps then finds the writes of all groups at once.
  static constexpr size_t many_actors = 16;

  /// It wakes them earlier if this time is up when an actor has had its turn.
  static constexpr auto longest_put_off = std::chrono::milliseconds(2);

  /// Each has a ready actor, which keeps it running.
  class put_off_loops {
  public:
    void add(io_turn* x) {
      if (all_.empty())
        due_ = now() + longest_put_off;
      all_.push_back(x);
    }

    bool are_overdue() const {
      return !all_.empty() && now() >= due_;
    }

    void wake() {
      for (auto* x : all_)
        x->run_soon();
      all_.clear();
    }

  private:
    std::vector<io_turn*> all_;
    time_point due_;
  };

  void run_soon() {
    backend_.post([this] { run(); });
  }

  static time_point now() {
    return time_point{std::chrono::steady_clock::now().time_since_epoch()};
  }

  void yield_core() {
    auto before = now();
    std::this_thread::yield();
    polling_.yielded(before, now());
  }

  void run() {
    put_off_loops others;
    std::unique_lock guard{mutex_};
    if (ready_.empty()) {
      guard.unlock();
      yield_core();
      guard.lock();
    }
    if (!ready_.empty())
      polling_.found_work(now());
    if (ready_.size() >= many_actors
        && &backend_ == &system().middleman().backend())
      to_wake = &others;
    // A connection must keep up with all the actors that run between its turns.
    auto max_messages = std::max(system().scheduler().max_throughput(),
                                 4 * ready_.size());
    size_t i = 0;
    for (; i < max_actors && !ready_.empty(); ++i) {
      auto* next = ready_.front().release();
      ready_.pop_front();
      guard.unlock();
      if (next->resume(&backend_, max_messages) == resumable::resume_later) {
        i += cost_of_full_turn - 1;
        exec_later(next);
      } else {
        intrusive_ptr_release(next);
      }
      if (others.are_overdue())
        others.wake();
      guard.lock();
    }
    auto end = now();
    polling_.worked(end, i);
    waits_ = !ready_.empty() || polling_.polls(end);
    if (waits_)
      run_soon();
    guard.unlock();
    to_wake = nullptr;
    others.wake();
  }

  /// Set while this thread puts off waking other loops.
  static inline thread_local put_off_loops* to_wake = nullptr;

  io::network::multiplexer& backend_;
  idle_polling polling_;
  std::mutex mutex_;
  std::deque<intrusive_ptr<resumable>> ready_;
  /// The event loop calls `run`, or is about to.
  bool waits_ = false;
};

} // namespace caf::raft::detail
