#pragma once

// Like compat/, for virtual time: the versions of CAF differ in how an actor
// system gets a scheduler and a clock that only move when they are told to. No
// other file of the simulation knows the scheduler and what it runs.

#include "caf/raft/time.hpp"

#include <caf/actor_system.hpp>
#include <caf/fwd.hpp>

#include <cstddef>
#include <memory>
#include <optional>

namespace caf::raft::testing {

/// An actor system whose actors run in the thread of the caller, one message at
/// a time. Its actors run and its timers fire only when the caller says so. All
/// actors in it must be `placement::scheduled`, and none may block.
class virtual_system {
public:
  explicit virtual_system(time_point start);

  /// @pre No actor, job or timer is left: the actor system would wait for them
  ///      forever.
  ~virtual_system();

  actor_system& system();

  // -- jobs: actors with unread messages, in the order in which they came -----

  size_t num_jobs() const;

  /// Returns the actor of a job; null if the job is a function of CAF.
  scheduled_actor* job(size_t index) const;

  /// Whether the actor has a job.
  bool has_job(const scheduled_actor* actor) const;

  /// Swaps a job with the first one.
  void swap_to_front(size_t index);

  /// Moves a job to the front. The others keep their order.
  void move_to_front(size_t index);

  /// Lets the first job handle one message. It stays the first if it has more.
  /// @pre There is a job.
  void run_first();

  // -- time -------------------------------------------------------------------

  time_point now() const;

  /// Sets the clock without firing timers.
  void set_now(time_point value);

  /// The time at which the next timer is due; `nullopt` if none is set.
  std::optional<time_point> next_timer() const;

  /// Fires the next timer. Moves the clock forward to its time, never back.
  /// @pre There is a timer.
  void fire_next_timer();

  void drop_timers();

private:
  struct impl;

  std::unique_ptr<impl> impl_;
};

/// Returns how many actors have not ended yet.
size_t running_actors(actor_system& sys);

} // namespace caf::raft::testing
