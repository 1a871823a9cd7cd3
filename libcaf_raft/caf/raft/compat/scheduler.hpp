#pragma once

// Only node.cpp includes this file.

#include "caf/raft/compat/version.hpp"

#if CAF_RAFT_CAF_NEXT

#  include <caf/fwd.hpp>

namespace caf::raft::detail {

/// The clock of this CAF never makes its callers wait.
inline void use_patient_clock(actor_system_config&) {
  // nop
}

} // namespace caf::raft::detail

#elif CAF_MAJOR_VERSION >= 1

#  include "caf/raft/compat/clock_1.hpp"

#else

#  include <caf/actor_system.hpp>
#  include <caf/actor_system_config.hpp>
#  include <caf/detail/thread_safe_actor_clock.hpp>
#  include <caf/policy/work_sharing.hpp>
#  include <caf/policy/work_stealing.hpp>
#  include <caf/scheduler/coordinator.hpp>
#  include <caf/scheduler/test_coordinator.hpp>

#  include <condition_variable>
#  include <mutex>
#  include <thread>
#  include <utility>
#  include <vector>

namespace caf::raft::detail {

/// A clock that never makes its callers wait.
///
/// The clock of CAF receives timers, and the ends of actors, through a queue
/// that blocks when it is full. It wakes the I/O thread through a pipe that
/// also blocks when it is full. With some thousand connections, the two threads
/// can wait for each other for ever. Here callers change the schedule directly,
/// and the thread of the clock holds no lock while it delivers.
class patient_clock final : public caf::detail::thread_safe_actor_clock {
public:
  using super = caf::detail::simple_actor_clock;

  void set_ordinary_timeout(time_point t, abstract_actor* self, atom_value type,
                            uint64_t id) override {
    change([&] { super::set_ordinary_timeout(t, self, type, id); });
  }

  void set_request_timeout(time_point t, abstract_actor* self,
                           message_id id) override {
    change([&] { super::set_request_timeout(t, self, id); });
  }

  void set_multi_timeout(time_point t, abstract_actor* self, atom_value type,
                         uint64_t id) override {
    change([&] { super::set_multi_timeout(t, self, type, id); });
  }

  void cancel_ordinary_timeout(abstract_actor* self, atom_value type) override {
    change([&] { super::cancel_ordinary_timeout(self, type); });
  }

  void cancel_request_timeout(abstract_actor* self, message_id id) override {
    change([&] { super::cancel_request_timeout(self, id); });
  }

  void cancel_timeouts(abstract_actor* self) override {
    change([&] { super::cancel_timeouts(self); });
  }

  void schedule_message(time_point t, strong_actor_ptr receiver,
                        mailbox_element_ptr content) override {
    change([&] {
      super::schedule_message(t, std::move(receiver), std::move(content));
    });
  }

  void schedule_message(time_point t, caf::group target,
                        strong_actor_ptr sender,
                        caf::message content) override {
    change([&] {
      super::schedule_message(t, std::move(target), std::move(sender),
                              std::move(content));
    });
  }

  void cancel_all() override {
    // Destroying a timer may destroy an actor, which calls this clock again.
    schedule_map all;
    change([&] {
      actor_lookup_.clear();
      all.swap(schedule_);
    });
  }

  /// Delivers due messages until `end` is called.
  void run() {
    std::vector<unique_delayed_event_ptr> due;
    std::unique_lock guard{mutex_};
    while (!over_) {
      take_due(due);
      if (!due.empty()) {
        guard.unlock();
        for (auto& x : due)
          ship(*x);
        due.clear();
        guard.lock();
      } else if (schedule_.empty()) {
        changed_.wait(guard);
      } else {
        auto first = schedule_.begin()->first;
        changed_.wait_until(guard, first);
      }
    }
  }

  void end() {
    change([this] { over_ = true; });
    changed_.notify_all();
  }

private:
  /// Changes the schedule, and wakes the thread of the clock if the first timer
  /// has become earlier.
  template <class F>
  void change(F update) {
    auto first = [this] {
      return schedule_.empty() ? time_point::max() : schedule_.begin()->first;
    };
    std::unique_lock guard{mutex_};
    auto before = first();
    update();
    auto is_earlier = first() < before;
    guard.unlock();
    if (is_earlier)
      changed_.notify_all();
  }

  void take_due(std::vector<unique_delayed_event_ptr>& to) {
    auto time = now();
    while (!schedule_.empty() && schedule_.begin()->first <= time) {
      auto i = schedule_.begin();
      if (i->second->backlink != actor_lookup_.end())
        actor_lookup_.erase(i->second->backlink);
      to.push_back(std::move(i->second));
      schedule_.erase(i);
    }
  }

  std::mutex mutex_;
  std::condition_variable changed_;
  bool over_ = false;
};

/// CAF's scheduler with a `patient_clock`.
template <class Policy>
class patient_scheduler final : public scheduler::coordinator<Policy> {
public:
  using super = scheduler::coordinator<Policy>;
  using super::super;

  caf::detail::thread_safe_actor_clock& clock() noexcept override {
    return clock_;
  }

protected:
  void start() override {
    thread_ = std::thread{[this] { clock_.run(); }};
    super::start();
  }

  void stop() override {
    super::stop();
    clock_.end();
    thread_.join();
    // Actors may end together with their timers, which needs the actor system.
    clock_.cancel_all();
  }

private:
  patient_clock clock_;
  std::thread thread_;
};

/// Gives an actor system the scheduler that its configuration names, with a
/// `patient_clock`.
inline void use_patient_clock(actor_system_config& cfg) {
  cfg.module_factories.emplace_back(
    [](actor_system& sys) -> actor_system::module* {
      auto wanted = get_or(sys.config(), "scheduler.policy", atom("sharing"));
      if (wanted == atom("testing"))
        return new scheduler::test_coordinator(sys);
      if (wanted == atom("stealing"))
        return new patient_scheduler<policy::work_stealing>(sys);
      return new patient_scheduler<policy::work_sharing>(sys);
    });
}

} // namespace caf::raft::detail

#endif
