#pragma once

#include "caf/raft/assert.hpp"
#include "caf/raft/testing/compat_sim.hpp"
#include "caf/raft/time.hpp"

#include <caf/actor_cast.hpp>
#include <caf/actor_control_block.hpp>
#include <caf/scheduled_actor.hpp>

#include <optional>
#include <random>
#include <string>
#include <vector>

namespace caf::raft::testing {

/// The source of everything random in a simulation. The numbers of the engine
/// are the same on every platform; those of the standard distributions are not,
/// so draw with `rng() % n`.
using random_source = std::mt19937_64;

/// Converts between the time of the simulation and that of a member's clock,
/// which runs at its own rate.
struct drifting_clock {
  /// The same moment in the time of the simulation and of the clock.
  time_point origin;
  time_point own_origin;
  /// How much faster the clock runs, in parts per million.
  int64_t drift_ppm = 0;

  time_point own(time_point simulated) const;

  /// The first moment of the simulation at which the clock shows `x`.
  time_point simulated(time_point x) const;
};

/// The actor system of a member. The caller runs it: one message of one actor
/// at a time, on virtual time.
class sim_system {
public:
  /// @param date_lag How far the date of this system lags behind `date_of` its
  ///                 time.
  explicit sim_system(time_point start, timespan date_lag = {});

  /// Ends all actors, without letting virtual time pass.
  ~sim_system();

  sim_system(const sim_system&) = delete;

  sim_system& operator=(const sim_system&) = delete;

  actor_system& system();

  // -- messages ---------------------------------------------------------------

  /// The number of actors that have messages and are not held.
  size_t runnable() const;

  /// Lets a random one of these actors handle one message.
  /// @returns `false` if there is none.
  bool step(random_source& rng);

  /// Lets the actor that has waited longest handle one message.
  /// @returns `false` if there is none.
  bool step_in_order();

  /// The name and id of the actor that ran last.
  const char* last_name() const;

  uint64_t last_id() const;

  /// Identifies an actor for the functions below. Valid as long as it lives.
  template <class Handle>
  static const scheduled_actor* job_of(const Handle& hdl) {
    auto* result
      = dynamic_cast<scheduled_actor*>(actor_cast<abstract_actor*>(hdl));
    CAF_RAFT_ASSERT(result != nullptr);
    return result;
  }

  /// Keeps an actor from handling messages until it is released. Simulates a
  /// slow thread or a disk that does not answer.
  void hold(const scheduled_actor* job);

  void release(const scheduled_actor* job);

  bool is_held(const scheduled_actor* job) const;

  /// Whether the actor has messages.
  bool is_busy(const scheduled_actor* job) const;

  // -- time -------------------------------------------------------------------

  /// The time that the actors see.
  time_point now() const;

  /// The date that the actors see. Runs and jumps like `now`.
  wall_time wall_clock() const;

  void move_date(timespan by) {
    date_lag_ -= by;
  }

  /// Advances the clock; never moves it back. Fires no timers.
  void advance_to(time_point value);

  std::optional<time_point> next_timer() const;

  /// Fires the next timer. Advances the clock to its time.
  /// @returns `false` if no timer is set.
  bool fire_next_timer();

  void drop_timers();

private:
  /// Finds the n-th job that is not held.
  /// @returns Its index among all jobs.
  size_t find_runnable(size_t n) const;

  void run(size_t index);

  void note(scheduled_actor* actor);

  void kill_all();

  virtual_system sys_;
  timespan date_lag_;
  std::vector<const scheduled_actor*> held_;
  /// The actors that have run, so that the destructor can end them, and whether
  /// an id is among them.
  std::vector<weak_actor_ptr> actors_;
  std::vector<bool> known_;
  size_t next_clean_up_ = 64;
  const char* last_name_ = "";
  uint64_t last_id_ = 0;
};

} // namespace caf::raft::testing
