#pragma once

#include "caf/raft/time.hpp"

#include <cstdint>

namespace caf::raft::testing {

/// The clock that the state machine of a simulated member sees. Within a
/// `scope`, `std::chrono`, `time` and `gettimeofday` read it instead of the
/// system clock. Each reading is later than the last one, by up to some hours,
/// and each member has a clock of its own. So state machines that depend on a
/// clock soon diverge, and do so again with the same seed.
class machine_clock {
public:
  explicit machine_clock(uint64_t seed) : draw_(seed | 1) {
    // nop
  }

  /// Replaces the clock of this thread until the end of the scope.
  class scope {
  public:
    explicit scope(machine_clock& clock);

    ~scope();

    scope(const scope&) = delete;

    scope& operator=(const scope&) = delete;

  private:
    machine_clock* before_;
  };

  /// Reads the clock and moves it forward.
  /// @returns Nanoseconds since the clock began.
  uint64_t look();

  /// The number of readings.
  uint64_t looks() const {
    return looks_;
  }

private:
  uint64_t draw_;
  uint64_t time_ = 0;
  uint64_t looks_ = 0;
};

/// Returns the date of a moment of a simulation, which begins in 2020.
wall_time date_of(time_point moment);

/// Shows virtual time to `std::chrono`, `time` and `gettimeofday` in this
/// thread until it is destroyed. A `machine_clock` takes precedence.
class simulated_time {
public:
  /// @param steady_now For clocks that have no date, such as `steady_clock`.
  simulated_time(time_point steady_now, wall_time wall_now);

  ~simulated_time();

  simulated_time(const simulated_time&) = delete;

  simulated_time& operator=(const simulated_time&) = delete;

  const time_point steady;
  const wall_time wall;

private:
  const simulated_time* before_;
};

} // namespace caf::raft::testing
