#pragma once

// Only actor_api.hpp includes this file, and only with CAF 0.17.

#include <caf/execution_unit.hpp>
#include <caf/intrusive_ptr.hpp>
#include <caf/io/broker.hpp>
#include <caf/io/network/multiplexer.hpp>
#include <caf/ref_counted.hpp>
#include <caf/resumable.hpp>

#include <deque>
#include <thread>
#include <utility>

namespace caf::raft::detail {

/// Runs the actors of the I/O thread that have messages, until none has any
/// left or `max_actors` have had their turn.
///
/// CAF itself polls its sockets after each round of these actors. That is a
/// system call for every message between two of them.
class io_turn final : public ref_counted,
                      public resumable,
                      public execution_unit {
public:
  /// Returns where to schedule an actor of the I/O thread that has received a
  /// message.
  static execution_unit& of(io::network::multiplexer& backend) {
    // A caller on another thread has to wake the I/O thread.
    if (std::this_thread::get_id() != backend.thread_id())
      return backend;
    thread_local intrusive_ptr<io_turn> turn;
    if (turn == nullptr || &turn->backend_ != &backend)
      turn.reset(new io_turn{backend}, false);
    return *turn;
  }

  void exec_later(resumable* ready) override {
    ready_.emplace_back(ready, false);
    if (waits_)
      return;
    waits_ = true;
    ref();
    backend_.exec_later(this);
  }

  subtype_t subtype() const override {
    return function_object;
  }

  resume_result resume(execution_unit* context, size_t max_messages) override {
    for (size_t i = 0; i < max_actors && !ready_.empty(); ++i) {
      auto next = std::move(ready_.front());
      ready_.pop_front();
      if (next->resume(context, max_messages) == resume_later)
        ready_.push_back(std::move(next));
    }
    waits_ = !ready_.empty();
    return waits_ ? resume_later : done;
  }

  void intrusive_ptr_add_ref_impl() override {
    ref();
  }

  void intrusive_ptr_release_impl() override {
    deref();
  }

private:
  /// After this many actors the sockets are polled, even if other actors are
  /// waiting.
  static constexpr size_t max_actors = 256;

  explicit io_turn(io::network::multiplexer& backend)
    : execution_unit(&backend.system()),
      backend_(backend) {
    // nop
  }

  io::network::multiplexer& backend_;
  std::deque<intrusive_ptr<resumable>> ready_;
  /// CAF is running this object or has it in its queue.
  bool waits_ = false;
};

/// An actor of the I/O thread that runs without waiting until the sockets are
/// polled.
class io_actor : public io::broker {
public:
  using io::broker::broker;
  using io::broker::enqueue;

  void enqueue(mailbox_element_ptr msg, execution_unit*) override {
    // Not the function of the broker, which would let the multiplexer run the
    // actor.
    scheduled_actor::enqueue(std::move(msg), &io_turn::of(backend()));
  }

  /// A broker of CAF keeps its mailbox open when it ends, and requests wait
  /// there until they time out. This one closes it like other actors, so that
  /// later requests fail at once.
  bool cleanup(error&& reason, execution_unit* host) override {
    close_all();
    return scheduled_actor::cleanup(std::move(reason), host);
  }
};

} // namespace caf::raft::detail
