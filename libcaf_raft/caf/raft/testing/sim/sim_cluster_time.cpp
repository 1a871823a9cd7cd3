#include "caf/raft/testing/sim_cluster.hpp"

#include "caf/raft/testing/sim/machine_clock.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace caf::raft::testing {

// -- messages -----------------------------------------------------------------

bool sim_cluster::is_active(const member& x) const {
  return x.process && !x.paused;
}

/// Chooses the next actor at random. All actors with messages are equally
/// likely.
bool sim_cluster::handle_message() {
  size_t choices = 0;
  for (auto& [id, x] : members_)
    if (is_active(x))
      choices += x.process->sys().runnable();
  if (choices == 0)
    return false;
  auto choice = cfg_.in_order ? 0 : rng_() % choices;
  for (auto& [id, x] : members_) {
    if (!is_active(x))
      continue;
    auto runnable = x.process->sys().runnable();
    if (choice >= runnable) {
      choice -= runnable;
      continue;
    }
    auto before = x.disk.operations();
    is_in_actor_ = true;
    if (cfg_.in_order)
      x.process->sys().step_in_order();
    else
      x.process->sys().step(rng_);
    is_in_actor_ = false;
    look_at_disk(id, before);
    after_step(id);
    return true;
  }
  return false;
}

/// Holds the log actor while the disk is busy: when it gets work after being
/// idle, and after each write. Work that arrives meanwhile queues up and is
/// written together.
void sim_cluster::look_at_disk(server_id id, uint64_t operations_before) {
  auto& x = members_.at(id);
  if (cfg_.in_order || x.disk_busy_until)
    return;
  auto& sys = x.process->sys();
  if (!sys.is_busy(x.process->log_job())) {
    x.disk_awake = false;
    return;
  }
  if (x.disk_awake && x.disk.operations() == operations_before)
    return;
  auto range = std::max<int64_t>((cfg_.max_sync - cfg_.min_sync).count(), 1);
  auto latency = cfg_.min_sync + timespan{static_cast<int64_t>(rng_() % range)};
  auto written = x.disk.bytes_written() - x.disk_bytes_done;
  x.disk_bytes_done = x.disk.bytes_written();
  if (auto rate = cfg_.disk_bytes_per_second; rate > 0)
    latency += std::chrono::microseconds(written * 1'000'000 / rate);
  x.disk_busy_until = now_ + latency + x.disk_slower_by;
  sys.hold(x.process->log_job());
}

void sim_cluster::set_sync_time(timespan min, timespan max) {
  cfg_.min_sync = min;
  cfg_.max_sync = max;
}

void sim_cluster::after_step(server_id id) {
  ++steps_;
  auto& x = members_.at(id);
  mix(id.value);
  mix(x.process->sys().last_id());
  if (x.failed)
    crash(id, crash_kind::power);
  act(steps_to_act_at_, steps_);
  check();
}

/// Calls a function of the test outside of any actor, so that it may throw or crash members.
void sim_cluster::call_back(action f) {
  if (is_in_actor_)
    after(0, std::move(f));
  else
    f();
}

void sim_cluster::check() {
  if (rules_.violation())
    throw invariant_violated(
      fmt::format("seed {}: {}", cfg_.seed, *rules_.violation()));
}

void sim_cluster::mix(uint64_t x) {
  hash_ = (hash_ ^ x) * 1099511628211u;
}

// -- time ---------------------------------------------------------------------

wall_time sim_cluster::wall_clock() const {
  return date_of(now_);
}

wall_time sim_cluster::wall_clock_of(server_id id) const {
  auto& x = members_.at(id);
  return date_of(x.process ? x.clock.own(now_) - x.date_lag : now_);
}

std::optional<time_point> sim_cluster::next_event() const {
  auto result = net_.next_event();
  auto add = [&](time_point x) {
    if (x != time_point::max() && (!result || x < *result))
      result = x;
  };
  if (!actions_.empty())
    add(actions_.begin()->first);
  for (auto& [id, x] : members_) {
    if (!is_active(x))
      continue;
    if (auto timer = x.process->sys().next_timer())
      add(std::max(now_, x.clock.simulated(*timer)));
    if (x.disk_busy_until)
      add(*x.disk_busy_until);
  }
  return result;
}

void sim_cluster::go_to(time_point when) {
  now_ = std::max(now_, when);
  mix(now_.time_since_epoch().count());
  net_.advance_to(now_);
  for (auto& [id, x] : members_)
    if (is_active(x))
      fire_due(x);
  act(actions_, now_);
  check();
}

void sim_cluster::fire_due(member& x) {
  auto& sys = x.process->sys();
  sys.advance_to(x.clock.own(now_));
  while (sys.next_timer() && *sys.next_timer() <= sys.now())
    sys.fire_next_timer();
  if (x.disk_busy_until && *x.disk_busy_until <= now_) {
    x.disk_busy_until.reset();
    x.disk_awake = true;
    sys.release(x.process->log_job());
  }
}

bool sim_cluster::advance(time_point until) {
  auto next = next_event();
  if (!next || *next > until)
    return false;
  go_to(*next);
  return true;
}

/// Runs the actions that are due.
template <class Key>
void sim_cluster::act(std::multimap<Key, action>& from, Key now) {
  while (!from.empty() && from.begin()->first <= now) {
    auto f = std::move(from.begin()->second);
    from.erase(from.begin());
    simulated_time shown{now_, wall_clock()};
    f();
  }
}

void sim_cluster::after(uint64_t messages, action f) {
  steps_to_act_at_.emplace(steps_ + messages, std::move(f));
}

void sim_cluster::at(time_point when, action f) {
  actions_.emplace(std::max(when, now_), std::move(f));
}

bool sim_cluster::step(time_point until) {
  return handle_message() || advance(until);
}

void sim_cluster::run_for(timespan duration) {
  auto until = now_ + duration;
  while (step(until))
    ; // nop
  go_to(until);
}

bool sim_cluster::run_until(const std::function<bool()>& condition,
                            timespan limit) {
  auto until = now_ + limit;
  while (!condition())
    if (!step(until)) {
      go_to(until);
      return condition();
    }
  return true;
}

void sim_cluster::settle() {
  do {
    while (handle_message())
      ; // nop
    net_.advance_to(now_);
  } while (step(now_));
}

std::optional<timespan> sim_cluster::fire_timer_of(server_id id) {
  auto& x = members_.at(id);
  if (!x.process || !x.process->sys().next_timer())
    return std::nullopt;
  auto& sys = x.process->sys();
  auto passed = std::max(*sys.next_timer() - sys.now(), timespan{});
  x.clock.own_origin += passed;
  sys.fire_next_timer();
  settle();
  return passed;
}

void sim_cluster::advance_clock_of(server_id id, timespan by) {
  auto& sys = process(id).sys();
  auto end = sys.now() + by;
  while (is_up(id) && sys.next_timer() && *sys.next_timer() <= end)
    fire_timer_of(id);
  if (!is_up(id))
    return;
  members_.at(id).clock.own_origin += std::max(end - sys.now(), timespan{});
  sys.advance_to(end);
}

} // namespace caf::raft::testing
