#pragma once

// Only hosts.cpp includes this file, and only with CAF 0.17.

#include <caf/execution_unit.hpp>
#include <caf/intrusive_ptr.hpp>
#include <caf/io/broker.hpp>
#include <caf/io/network/multiplexer.hpp>
#include <caf/resumable.hpp>
#include <caf/scheduler/abstract_coordinator.hpp>

#include <algorithm>
#include <atomic>
#include <deque>
#include <map>
#include <mutex>
#include <utility>

namespace caf::raft::detail {

/// Runs the actors of an event loop that have messages, until none has any left
/// or `max_actors` have had their turn.
///
/// CAF itself polls its sockets after each round of these actors. That is a
/// system call for every message between two of them. And for each actor that
/// another thread wakes, it makes three.
class io_turn final : public execution_unit {
public:
  explicit io_turn(io::network::multiplexer& backend)
    : execution_unit(&backend.system()),
      backend_(backend) {
    // nop
  }

  /// Any thread may call this function.
  void exec_later(resumable* ready) override {
    std::unique_lock guard{mutex_};
    ready_.emplace_back(ready, false);
    auto waited = std::exchange(waits_, true);
    guard.unlock();
    if (!waited)
      backend_.post([this] { run(); });
  }

private:
  /// After this many actors the sockets are polled, even if other actors are
  /// waiting.
  static constexpr size_t max_actors = 256;

  void run() {
    std::unique_lock guard{mutex_};
    // A connection must keep up with all the actors that run between its turns.
    auto max_messages = std::max(backend_.system().scheduler().max_throughput(),
                                 4 * ready_.size());
    for (size_t i = 0; i < max_actors && !ready_.empty(); ++i) {
      auto* next = ready_.front().release();
      ready_.pop_front();
      guard.unlock();
      if (next->resume(&backend_, max_messages) == resumable::resume_later)
        exec_later(next);
      else
        intrusive_ptr_release(next);
      guard.lock();
    }
    waits_ = !ready_.empty();
    if (waits_)
      backend_.post([this] { run(); });
  }

  io::network::multiplexer& backend_;
  std::mutex mutex_;
  std::deque<intrusive_ptr<resumable>> ready_;
  /// The event loop calls `run`, or is about to.
  bool waits_ = false;
};

/// An actor of an event loop that runs without waiting until the sockets are
/// polled.
class io_actor : public io::broker {
public:
  explicit io_actor(actor_config& cfg) : io::broker(cfg), runs_in_(cfg.host) {
    // nop
  }

  using io::broker::enqueue;

  void enqueue(mailbox_element_ptr msg, execution_unit*) override {
    // Not the function of the broker, which would let the multiplexer run the
    // actor.
    scheduled_actor::enqueue(std::move(msg), runs_in_);
  }

  void initialize() override {
    auto& loop = static_cast<io::network::multiplexer&>(*runs_in_);
    thread_local std::map<execution_unit*, io_turn> turns;
    runs_in_ = &turns.try_emplace(&loop, loop).first->second;
    io::broker::initialize();
  }

  /// A broker of CAF keeps its mailbox open when it ends, and requests wait
  /// there until they time out. This one closes it like other actors, so that
  /// later requests fail at once.
  bool cleanup(error&& reason, execution_unit* host) override {
    close_all();
    return scheduled_actor::cleanup(std::move(reason), host);
  }

private:
  /// The event loop; its turn as soon as the actor has started there.
  std::atomic<execution_unit*> runs_in_;
};

} // namespace caf::raft::detail
