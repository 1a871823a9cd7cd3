#include "caf/raft/testing/compat_sim.hpp"

#include "caf/raft/compat/message_types.hpp"
#include "caf/raft/testing/sim_messages.hpp"

#include <caf/actor_registry.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/resumable.hpp>
#include <caf/scheduled_actor.hpp>

#include <algorithm>
#include <deque>
#include <map>
#include <utility>

#if CAF_MAJOR_VERSION >= 1
#  include <caf/action.hpp>
#  include <caf/actor_clock.hpp>
#  include <caf/detail/actor_system_access.hpp>
#  include <caf/disposable.hpp>
#  include <caf/scheduler.hpp>
#  if CAF_RAFT_CAF_NEXT
#    include "caf/raft/testing/sim/compat_sim_next.hpp"
#  endif
#else
#  include <caf/atom.hpp>
#  include <caf/scheduler/test_coordinator.hpp>
#endif

namespace caf::raft::testing {

namespace {

/// Tells `ask` and others that they cannot wait for the actors of this system.
actor_system_config& mark_as_simulated(actor_system_config& cfg) {
  cfg.content.emplace("raft-simulation", config_value{true});
  return cfg;
}

} // namespace

#if CAF_MAJOR_VERSION >= 1

// Has a name, since g++ warns of members of unnamed types in joined files.
namespace caf_1 {

class virtual_clock : public actor_clock {
public:
  time_point now() const noexcept override {
    return now_;
  }

  disposable schedule(time_point when, action callback) override {
    timers_.emplace(when, callback);
    return std::move(callback).as_disposable();
  }

  void forget_disposed() {
    while (!timers_.empty() && timers_.begin()->second.disposed())
      timers_.erase(timers_.begin());
  }

  void fire() {
    auto first = timers_.begin();
    now_ = std::max(now_, first->first);
    auto callback = std::move(first->second);
    timers_.erase(first);
    callback.run();
  }

  void drop() {
    // Destroying a timer may set another one.
    while (!timers_.empty()) {
      auto callback = std::move(timers_.begin()->second);
      timers_.erase(timers_.begin());
      callback.dispose();
    }
  }

  time_point now_{duration_type{1}};
  std::multimap<time_point, action> timers_;
};

class virtual_scheduler;

struct parts {
  virtual_clock* clock = nullptr;
  virtual_scheduler* jobs = nullptr;
};

#  if CAF_RAFT_CAF_NEXT

/// An actor that has more messages schedules itself again.
class virtual_scheduler : public scheduler {
public:
  void schedule(resumable_ptr job, uint64_t) override {
    if (job.get() == running_)
      jobs_.push_front(job.release());
    else
      jobs_.push_back(job.release());
  }

  void delay(resumable_ptr job, uint64_t event) override {
    schedule(std::move(job), event);
  }

  bool is_system_scheduler() const noexcept override {
    return true;
  }

  void start() override {
    // nop
  }

  void stop() override {
    while (!jobs_.empty())
      run_first();
  }

  void run_first() {
    resumable_ptr job{jobs_.front(), adopt_ref};
    jobs_.pop_front();
    running_ = job.get();
    job->resume(this, resumable::default_event_id);
    running_ = nullptr;
  }

  std::deque<resumable*> jobs_;
  resumable* running_ = nullptr;
};

class open_system : public actor_system {
public:
  open_system(actor_system_config& cfg, parts& into)
    : actor_system(make_impl(cfg, into)) {
    // nop
  }

private:
  static std::unique_ptr<caf::detail::actor_system_impl>
  make_impl(actor_system_config& cfg, parts& into) {
    cfg.set("caf.scheduler.max-throughput", size_t{1});
    auto result
      = std::make_unique<threadless_system<virtual_clock, virtual_scheduler>>(
        cfg);
    into = {&result->virtual_time, &result->jobs};
    return result;
  }
};

#  else

class virtual_scheduler : public scheduler {
public:
  void schedule(resumable* job) override {
    jobs_.push_back(job);
  }

  void delay(resumable* job) override {
    jobs_.push_back(job);
  }

  void start() override {
    // nop
  }

  void stop() override {
    // The actor system has told its own actors to end.
    while (!jobs_.empty())
      run_first();
  }

  void run_first() {
    auto* job = jobs_.front();
    jobs_.pop_front();
    switch (job->resume(this, 1)) {
      case resumable::resume_later:
        jobs_.push_front(job);
        break;
      case resumable::shutdown_execution_unit:
        break;
      default:
        intrusive_ptr_release(job);
    }
  }

  std::deque<resumable*> jobs_;
};

/// Installs our clock and scheduler while the system is constructed.
class open_system : public actor_system {
public:
  open_system(actor_system_config& cfg, parts& into)
    : actor_system(cfg, set_up, &into) {
    // nop
  }

private:
  static void set_up(actor_system& sys, actor_system_config&, void* data) {
    auto& into = *static_cast<parts*>(data);
    caf::detail::actor_system_access access{sys};
    auto clock = std::make_unique<virtual_clock>();
    auto jobs = std::make_unique<virtual_scheduler>();
    into = {clock.get(), jobs.get()};
    access.clock(std::move(clock));
    access.scheduler(std::move(jobs));
  }
};

#  endif

} // namespace caf_1

struct virtual_system::impl {
  impl() : sys(mark_as_simulated(cfg), inside) {
    // An actor of CAF is waiting for its first turn.
    while (!jobs().empty())
      inside.jobs->run_first();
  }

  std::deque<resumable*>& jobs() {
    return inside.jobs->jobs_;
  }

  actor_system_config cfg;
  caf_1::parts inside;
  caf_1::open_system sys;
};

void virtual_system::run_first() {
  impl_->inside.jobs->run_first();
}

time_point virtual_system::now() const {
  return time_point{impl_->inside.clock->now_.time_since_epoch()};
}

void virtual_system::set_now(time_point value) {
  impl_->inside.clock->now_ = actor_clock::time_point{value.time_since_epoch()};
}

std::optional<time_point> virtual_system::next_timer() const {
  auto& clock = *impl_->inside.clock;
  clock.forget_disposed();
  if (clock.timers_.empty())
    return std::nullopt;
  return time_point{clock.timers_.begin()->first.time_since_epoch()};
}

void virtual_system::fire_next_timer() {
  impl_->inside.clock->forget_disposed();
  impl_->inside.clock->fire();
}

void virtual_system::drop_timers() {
  impl_->inside.clock->drop();
}

#else

namespace {

actor_system_config& configure_testing(actor_system_config& cfg) {
  cfg.set("scheduler.policy", caf::atom("testing"));
  return mark_as_simulated(cfg);
}

} // namespace

struct virtual_system::impl {
  impl()
    : sys(configure_testing(cfg)),
      inside(dynamic_cast<scheduler::test_coordinator&>(sys.scheduler())) {
    // nop
  }

  std::deque<resumable*>& jobs() {
    return inside.jobs;
  }

  actor_system_config cfg;
  actor_system sys;
  scheduler::test_coordinator& inside;
};

void virtual_system::run_first() {
  impl_->inside.try_run_once();
}

time_point virtual_system::now() const {
  return time_point{impl_->inside.clock().now().time_since_epoch()};
}

void virtual_system::set_now(time_point value) {
  impl_->inside.clock().current_time
    = actor_clock::time_point{value.time_since_epoch()};
}

std::optional<time_point> virtual_system::next_timer() const {
  auto& timers = impl_->inside.clock().schedule();
  if (timers.empty())
    return std::nullopt;
  return time_point{timers.begin()->first.time_since_epoch()};
}

void virtual_system::fire_next_timer() {
  impl_->inside.trigger_timeout();
}

void virtual_system::drop_timers() {
  impl_->inside.clock().cancel_all();
}

#endif

virtual_system::virtual_system(time_point start) {
  [[maybe_unused]] static const bool done = [] {
    init_global_meta_objects<id_block::caf_raft_test>();
    return true;
  }();
  impl_ = std::make_unique<impl>();
  set_now(start);
}

virtual_system::~virtual_system() {
  // nop
}

actor_system& virtual_system::system() {
  return impl_->sys;
}

size_t virtual_system::num_jobs() const {
  return impl_->jobs().size();
}

scheduled_actor* virtual_system::job(size_t index) const {
  auto* result = impl_->jobs()[index];
#if CAF_RAFT_CAF_NEXT
  return dynamic_cast<scheduled_actor*>(result);
#else
  if (result->subtype() != resumable::scheduled_actor)
    return nullptr;
  return static_cast<scheduled_actor*>(result);
#endif
}

bool virtual_system::has_job(const scheduled_actor* actor) const {
  auto& jobs = impl_->jobs();
  return std::find(jobs.begin(), jobs.end(), actor) != jobs.end();
}

void virtual_system::swap_to_front(size_t index) {
  auto& jobs = impl_->jobs();
  std::swap(jobs.front(), jobs[index]);
}

void virtual_system::move_to_front(size_t index) {
  auto& jobs = impl_->jobs();
  std::rotate(jobs.begin(), jobs.begin() + index, jobs.begin() + index + 1);
}

size_t running_actors(actor_system& sys) {
#if CAF_RAFT_CAF_NEXT
  return sys.running_actors_count();
#else
  return sys.registry().running();
#endif
}

} // namespace caf::raft::testing
