#include "caf/raft/testing/sim/machine_clock.hpp"

#include <dlfcn.h>
#include <sys/time.h>
#include <time.h>

#include <chrono>
#include <optional>
#include <utility>

// The functions at the end of this file replace those of the C library in
// programs that link the simulation. Without a `machine_clock::scope` or a
// `simulated_time` they behave the same.

namespace caf::raft::testing {

namespace {

constexpr uint64_t second = 1'000'000'000;

/// The start of every clock, in nanoseconds since 1970.
constexpr uint64_t first_day = 1'600'000'000 * second;

/// After this time the clock advances slowly: `std::chrono` ends in the year
/// 2262.
constexpr uint64_t last_day = second * 3600 * 24 * 365 * 100;

constinit thread_local machine_clock* shown = nullptr;

constinit thread_local const simulated_time* shown_time = nullptr;

int look_at_real_clock(clockid_t clock, timespec* to) {
  using function = int (*)(clockid_t, timespec*);
  static const auto next
    = reinterpret_cast<function>(dlsym(RTLD_NEXT, "clock_gettime"));
  return next(clock, to);
}

/// @returns Nanoseconds; `nullopt` if the real clock is shown.
std::optional<uint64_t> look_at_simulated_clock(clockid_t clock) {
  if (shown != nullptr)
    return first_day + shown->look();
  if (shown_time == nullptr)
    return std::nullopt;
  switch (clock) {
    case CLOCK_REALTIME:
    case CLOCK_REALTIME_COARSE:
    case CLOCK_TAI:
      return timespan{shown_time->wall.time_since_epoch()}.count();
    case CLOCK_MONOTONIC:
    case CLOCK_MONOTONIC_COARSE:
    case CLOCK_MONOTONIC_RAW:
    case CLOCK_BOOTTIME:
      return timespan{shown_time->steady.time_since_epoch()}.count();
    default:
      return std::nullopt;
  }
}

int look_at_clock(clockid_t clock, timespec* to) {
  auto simulated = look_at_simulated_clock(clock);
  if (!simulated)
    return look_at_real_clock(clock, to);
  auto now = *simulated;
  to->tv_sec = static_cast<time_t>(now / second);
  to->tv_nsec = static_cast<long>(now % second);
  return 0;
}

} // namespace

machine_clock::scope::scope(machine_clock& clock)
  : before_(std::exchange(shown, &clock)) {
  // nop
}

machine_clock::scope::~scope() {
  shown = before_;
}

uint64_t machine_clock::look() {
  // Knuth's linear congruential generator. Its high bits are the random ones.
  draw_ = draw_ * 6364136223846793005u + 1442695040888963407u;
  auto most = time_ < last_day ? 45 : 10;
  auto bits = static_cast<int>((draw_ >> 33) % most);
  time_ += uint64_t{1} << bits;
  ++looks_;
  return time_;
}

wall_time date_of(time_point moment) {
  return wall_time{timespan{first_day} + moment.time_since_epoch()};
}

simulated_time::simulated_time(time_point steady_now, wall_time wall_now)
  : steady(steady_now),
    wall(wall_now),
    before_(std::exchange(shown_time, this)) {
  // nop
}

simulated_time::~simulated_time() {
  shown_time = before_;
}

} // namespace caf::raft::testing

// Declared with names of our own, since the C library names the parameters
// differently.
extern "C" {

int caf_raft_clock_gettime(clockid_t clock, timespec* to) noexcept
  __asm__("clock_gettime");

time_t caf_raft_time(time_t* to) noexcept __asm__("time");

int caf_raft_gettimeofday(timeval* to, void* zone) noexcept
  __asm__("gettimeofday");

int caf_raft_clock_gettime(clockid_t clock, timespec* to) noexcept {
  return caf::raft::testing::look_at_clock(clock, to);
}

time_t caf_raft_time(time_t* to) noexcept {
  timespec now{};
  caf::raft::testing::look_at_clock(CLOCK_REALTIME_COARSE, &now);
  if (to != nullptr)
    *to = now.tv_sec;
  return now.tv_sec;
}

int caf_raft_gettimeofday(timeval* to, void* /*zone*/) noexcept {
  timespec now{};
  caf::raft::testing::look_at_clock(CLOCK_REALTIME, &now);
  to->tv_sec = now.tv_sec;
  to->tv_usec = now.tv_nsec / 1000;
  return 0;
}

} // extern "C"
